#include "disk/thread_pool.h"

#include <pthread.h>

namespace ndb::os {

ThreadPool::~ThreadPool() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ThreadPool::run(std::function<void()> call) {
  std::unique_lock lock(mutex_);
  calls_.push_back(std::move(call));
  const bool grows = calls_.size() > idle_ && threads_.size() < threads_max_;
  lock.unlock();
  changed_.notify_one();
  if (!grows) return;
  threads_.emplace_back([this] { work(); });
  ::pthread_setname_np(threads_.back().native_handle(), name_.c_str());
}

void ThreadPool::work() {
  std::unique_lock lock(mutex_);
  while (true) {
    idle_++;
    changed_.wait(lock, [&] { return ending_ || !calls_.empty(); });
    idle_--;
    if (ending_) return;
    std::function<void()> call = std::move(calls_.front());
    calls_.pop_front();
    lock.unlock();
    call();
    call = nullptr;
    lock.lock();
  }
}

}  // namespace ndb::os
