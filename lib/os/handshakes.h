// The thread on which a server computes TLS handshakes or looks up users, so that strangers cannot use up the time of
// its loop. It has a low priority, and serves the hosts or users that wait in turn.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "env/limits.h"

namespace ndb::os {

class Handshakes {
 public:
  using Task = std::function<void()>;
  explicit Handshakes(std::function<void(Task)> to_loop) : post(std::move(to_loop)) {}

  // `begun`: the handshake has had its turn before. False: too many wait.
  bool submit(const std::string& host, bool begun, Task task);
  const std::function<void(Task)> post;

 private:
  void work(const std::stop_token& stop);

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<std::string, std::deque<Task>> waiting_;  // by host
  std::jthread thread_;
};

}  // namespace ndb::os
