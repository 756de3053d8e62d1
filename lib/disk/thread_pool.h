// Threads for calls that wait for a device. They are started when work waits and all others are busy.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace ndb::os {

class ThreadPool {
 public:
  ThreadPool(std::string name, std::size_t threads_max) : name_(std::move(name)), threads_max_(threads_max) {}
  ~ThreadPool();  // waits for the calls under way, and drops the others
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  void run(std::function<void()> call);

 private:
  void work();

  const std::string name_;
  const std::size_t threads_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> calls_;
  std::size_t idle_ = 0;
  bool ending_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace ndb::os
