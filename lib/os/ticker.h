// Calls a function every kPeriod, whatever the program does meanwhile. All tickers of a process share one thread, which
// takes no signals and ends with the last of them, or at exit().
//
// fork() waits for a call that is under way. The child's copies never tick; it may destroy them, and make its own.
#pragma once
#include <functional>

#include "base/ids.h"

namespace ndb::os {

class Ticker {
 public:
  static constexpr Time kPeriod = 100 * kMillisecond;

  explicit Ticker(std::function<void()> tick);  // REQUIRES: it is brief, does not throw, and uses no Ticker
  ~Ticker();                                    // waits for a call that is under way
  Ticker(const Ticker&) = delete;
  Ticker& operator=(const Ticker&) = delete;

  bool started() const { return thread_ != nullptr; }  // false: the system has refused a thread

 private:
  struct Thread;
  const std::function<void()> tick_;
  Thread* thread_ = nullptr;
};

}  // namespace ndb::os
