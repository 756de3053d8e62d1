#include "os/handshakes.h"

#include <sched.h>

#include "os/real_time.h"

namespace ndb::os {

bool Handshakes::submit(const std::string& host, bool begun, Task task) {
  const std::lock_guard lock(mutex_);
  std::deque<Task>& queue = waiting_[host];
  if (!begun && queue.size() >= limits::kHandshakesPerHostMax) return false;
  begun ? queue.push_front(std::move(task)) : queue.push_back(std::move(task));
  if (!thread_.joinable()) thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
  changed_.notify_one();
  return true;
}

void Handshakes::work(const std::stop_token& stop) {
  run_in_background();
  std::unique_lock lock(mutex_);
  for (std::string last; changed_.wait(lock, stop, [&] { return !waiting_.empty(); }) && !stop.stop_requested();
       lock.lock()) {
    auto next = waiting_.upper_bound(last);
    if (next == waiting_.end()) next = waiting_.begin();
    last = next->first;
    const Task task = std::move(next->second.front());
    next->second.pop_front();
    if (next->second.empty()) waiting_.erase(next);
    lock.unlock();
    task();
    ::sched_yield();
  }
}

}  // namespace ndb::os
