#include "os/ticker.h"

#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <pthread.h>
#include <utility>
#include <vector>

namespace ndb::os {

struct Ticker::Thread {
  using Lock = std::unique_lock<std::mutex>;
  static inline std::mutex mutex;  // guards all members, and is held during ticks
  // One that fork() or exit() has ended is never freed, so that its tickers can tell it from a successor.
  static inline Thread* current = nullptr;

  std::vector<const Ticker*> tickers;
  std::condition_variable ended;
  pthread_t handle{};

  static void* run(void* argument) {
    auto* self = static_cast<Thread*>(argument);
    ::pthread_setname_np(::pthread_self(), "ndb ticker");
    Lock lock(mutex);
    while (!self->ended.wait_for(lock, std::chrono::nanoseconds(kPeriod), [&] { return current != self; })) {
      for (const Ticker* ticker : self->tickers) ticker->tick_();
    }
    return nullptr;
  }

  static void start() {
    auto thread = std::make_unique<Thread>();
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    if (::pthread_create(&thread->handle, nullptr, run, thread.get()) == 0) current = thread.release();
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  static void stop(Lock lock) {
    Thread* thread = std::exchange(current, nullptr);
    if (thread == nullptr) return;
    lock.unlock();
    thread->ended.notify_one();
    ::pthread_join(thread->handle, nullptr);
  }

  // A tick must not meet libraries that exit() has shut down, nor leave their locks held in a child.
  static bool follow_process() {
    const auto in_child = [] {
      current = nullptr;
      mutex.unlock();
    };
    return ::pthread_atfork([] { mutex.lock(); }, [] { mutex.unlock(); }, in_child) == 0 &&
           std::atexit([] { stop(Lock(mutex)); }) == 0;
  }
};

Ticker::Ticker(std::function<void()> tick) : tick_(std::move(tick)) {
  static const bool follows = Thread::follow_process();
  const Thread::Lock lock(Thread::mutex);
  if (follows && Thread::current == nullptr) Thread::start();
  if (Thread::current == nullptr) return;
  thread_ = Thread::current;
  thread_->tickers.push_back(this);
}

Ticker::~Ticker() {
  Thread::Lock lock(Thread::mutex);
  if (thread_ == nullptr || thread_ != Thread::current) return;
  std::erase(thread_->tickers, this);
  if (!thread_->tickers.empty()) return;
  const std::unique_ptr<Thread> last(thread_);
  Thread::stop(std::move(lock));
}

}  // namespace ndb::os
