// The call Type::snapshot (docs/internals/PROTOCOL.md, "Snapshots"): u32 request, then SnapshotCall.
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace ndb::wire {

enum class SnapshotStep : std::uint8_t {
  // `snapshot`: its name; `argument`: a table. Keys follow, each u16 bytes and the key. Answer: for the first keys, at
  // least one, u32 bytes and the image; 0 bytes = there was no such row
  read = 3,
  // To the worker 0 of a keeper (txn/reads/keeper.h). `snapshot`: KeepFlags; `argument`: the client's view. With kList,
  // the epochs that it uses follow, a u64 each. Answer: with kOpen, a u64 epoch and a u64 view
  keep = 5,
  // A client's own rounds (client/reads/own_rounds.h). `snapshot`: an epoch; `argument`: the view. Answer: u64, the top
  propose = 6,
  confirm = 7,
  // `snapshot`: the epoch of the round under way, or 0. The epochs in use follow, a u64 each. It has no answer
  retain = 8,
  // To a worker 0 (txn/reads/named_snapshots.h). `snapshot`: the least epoch that will do; `argument`: the client's
  // view. Answer: a u64 epoch
  name = 9,
  // To the same worker. `snapshot`: the least epoch of the questions under way, or 0. The named epochs in use follow, a
  // u64 each. It has an answer only if there are any
  named = 10,
};

inline constexpr Time kNamingLasts = 250 * kMillisecond;  // the nodes stay prepared for so long after a question
inline constexpr Time kNamingPatience = 500 * kMillisecond;

enum KeepFlags : std::uint8_t {
  kKeepOpen = 1,   // a new snapshot is wanted
  kKeepList = 2,   // the list replaces the earlier one, and the epochs that were handed out since
  kKeepLeave = 4,  // the client has turned to another keeper
};

// Requests name a snapshot by a u64: its epoch with this bit. The name comes with its view, a u64: in a call behind the
// head, in other requests before the name.
inline constexpr std::uint64_t kKeptSnapshot = std::uint64_t{1} << 63;

#pragma pack(push, 1)
struct SnapshotCall {
  SnapshotStep step;
  std::uint64_t snapshot;
  std::uint64_t argument;
};
static_assert(sizeof(SnapshotCall) == 17);
#pragma pack(pop)

}  // namespace ndb::wire
