// Shares the log's gate (binlog/gate.h) between the sessions and the thread that writes the log.
#pragma once
#include "server.h"

#include <atomic>
#include <condition_variable>
#include <mutex>

#include "binlog/gate.h"

namespace ndb::mariadb {

class LogGate {
 public:
  static constexpr Time kBeat = 20 * kMillisecond;

  class Freeze {
   public:
    Freeze();
    ~Freeze();
    Freeze(const Freeze&) = delete;
    Freeze& operator=(const Freeze&) = delete;
  };

  using Condition = std::function<bool(const binlog::Gate&)>;
  template <class Work>
  auto with(const Work& work) {
    const std::lock_guard lock(mutex_);
    changed_.notify_all();
    return work(gate_);
  }
  bool await(const Condition& condition, Time patience);  // false: the time is over, or the gate is closed
  bool rest(Time time);                                   // false: the gate is closed

  void set_closed(bool is_closed);  // the server stops
  bool is_closed() const { return is_closed_; }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  binlog::Gate gate_;
  std::atomic<bool> is_closed_{true};
};

LogGate& log_gate();

}  // namespace ndb::mariadb
