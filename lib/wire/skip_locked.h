// With kSkipsLocked, a range leaves out the rows that a transaction could not lock without waiting. SkipLocked follows
// its columns or aggregates, before the name of a snapshot.
#pragma once
#include "base/ids.h"

namespace ndb::wire {

inline constexpr std::uint8_t kSkipsLocked = 64;  // in RangeRequest::flags

struct SkipLocked {
  TxnId txn;                    // its own locks do not count; 0 = it has sent nothing yet
  std::uint64_t exclusive = 0;  // not 0: shared locks count, too
};

}  // namespace ndb::wire
