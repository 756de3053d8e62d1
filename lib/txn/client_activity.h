// Whether clients use this worker. Background work takes larger steps while they do not.
#pragma once
#include <utility>

#include "txn/context.h"

namespace ndb::txn {

class ClientActivity {
 public:
  explicit ClientActivity(const Context& context) : context_(context) {}

  bool are_active() {
    const WorkerCounters& c = context_.counters;
    const std::uint64_t served = c.reads + c.writes + c.scans;
    if (std::exchange(served_, served) != served) active_until_ = context_.now + kRemembered;
    return context_.now < active_until_;
  }

 private:
  static constexpr Time kRemembered = 100 * kMillisecond;  // their requests are often further apart than two steps

  const Context& context_;
  std::uint64_t served_ = 0;  // operations, at the last question
  Time active_until_ = 0;
};

}  // namespace ndb::txn
