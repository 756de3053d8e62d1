// The call Type::snapshot (docs/PROTOCOL.md, "Snapshots"): u32 request, then SnapshotCall.
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace ndb::wire {

enum class SnapshotStep : std::uint8_t {
  begin = 1,  // `argument`: the client's view. The worker keeps old versions from now on. Answer: u64, its epoch
  fix = 2,    // `argument`: the snapshot's epoch. Answered when the worker's decisions up to it show everywhere
  // `argument`: a table; keys follow, each u16 bytes and the key. Answer: for the first keys, at least one, u32 bytes
  // and the image; 0 bytes = there was no such row
  read = 3,
  end = 4,
};

#pragma pack(push, 1)
struct SnapshotCall {
  SnapshotStep step;
  std::uint64_t snapshot;  // the client's number for it; a worker knows it by that and by its link
  std::uint64_t argument;
};
static_assert(sizeof(SnapshotCall) == 17);
#pragma pack(pop)

}  // namespace ndb::wire
