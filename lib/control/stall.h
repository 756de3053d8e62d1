// For how long something has made no progress. Time in which this process did not run does not count: the answer may
// have been waiting for it.
#pragma once
#include <algorithm>
#include <cstdint>

#include "base/ids.h"
#include "env/limits.h"

namespace ndb::control {

class Stall {
 public:
  // Call it at least with every heartbeat. `awaited` names the oldest request without an answer; 0 = none.
  void look(Time now, std::uint64_t awaited, bool counts = true) {
    if (awaited == 0 || awaited != awaited_) {
      lasted_ = 0;
    } else if (counts) {
      lasted_ += std::min(now - looked_, limits::kLease);
    }
    awaited_ = awaited;
    looked_ = now;
  }
  Time lasted() const { return lasted_; }

 private:
  std::uint64_t awaited_ = 0;
  Time looked_ = 0;
  Time lasted_ = 0;
};

}  // namespace ndb::control
