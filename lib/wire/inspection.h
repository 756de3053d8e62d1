// The call kInspect (docs/internals/PROTOCOL.md, "Inspection"): what a worker tells for ndbinfo, and its maintenance.
// The request is u32 request, then InspectionCall.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

inline constexpr ClientMessage kInspect{Type{43}, "inspect", env::Right::observe,
                                        "read on a table to list its locks; write to compact or index"};

enum class Inspection : std::uint8_t {
  figures = 1,  // WorkerFigures
  memory,       // u8: 1 = more follow, then ReplicaMemory from the replica (`table`, `argument`) on
  compact = 4,  // u64: the ticket of a pass that begins after this call. The client must be able to write `table`
  compacted,    // u8: 1 = the pass with the ticket `argument` has ended
  all_locks,    // u64: the `argument` of the next call, or 0 at the end; then RowLock
  counters,     // as `memory`, with ReplicaCounters
  sizes,        // as `memory`, with a FragmentSize for each primary replica
  waits,        // u8: 1 = some are left out, then ListedWait
  // From meta::kLevelWithBulkMoves on. The client must be able to write `table`:
  postpone_indexes,  // empty. Many rows are coming, so its small replicas build their ordered indexes afterwards
  build_indexes,     // u8: 1 = no replica of it has postponed indexes that are still to be built
};

inline constexpr std::size_t kWaitsListedMax = 4096;    // by one worker
inline constexpr std::size_t kReplicasListedMax = 512;  // in one answer
inline constexpr std::size_t kSizesListedMax = 2048;    // replicas that one answer covers
inline constexpr std::size_t kLocksInPage = 2048;
inline constexpr std::size_t kOperationKinds = static_cast<std::size_t>(Op::remove) + 1;

// What clients have done in a replica since its worker made it. It goes over the wire as it is.
struct ReplicaCounters {
  struct Waits {
    std::uint64_t begun = 0, granted = 0, failed = 0;
  };
  TableId table = 0;
  std::uint32_t fragment = 0;
  std::uint64_t operations[kOperationKinds] = {};  // that were executed, by Op
  std::uint64_t scans = 0, examined_rows = 0, returned_rows = 0;
  Waits shared, exclusive;
  std::uint64_t granted_wait_us = 0, failed_wait_us = 0;

  std::uint64_t of(Op kind) const { return operations[static_cast<std::size_t>(kind)]; }
  std::uint64_t reads() const { return of(Op::read) + of(Op::read_shared) + of(Op::read_exclusive); }
  std::uint64_t writes() const {
    return of(Op::insert) + of(Op::update) + of(Op::replace) + of(Op::write) + of(Op::remove);
  }
};

#pragma pack(push, 1)
struct InspectionCall {
  Inspection what = Inspection::figures;
  TableId table = 0;
  std::uint64_t argument = 0;
};

struct Process {
  std::uint32_t id = 0;
  char version[16] = {};  // padded with zeros
};

// The counters run from the start of the process. New members go to the end.
struct WorkerFigures {
  Process process;
  std::uint64_t uptime_s = 0;
  std::uint64_t redo_bytes = 0, redo_used_bytes = 0;  // of the ring; 0 = it has none
  std::uint64_t reads = 0, writes = 0, commits = 0, aborts = 0, lock_waits = 0;
  std::uint64_t scans = 0, scanned_rows = 0, copied_rows = 0, moved_rows = 0;
  std::uint64_t lookup_calls = 0, lookup_keys = 0, lookup_rows = 0;
};

// The rows of a replica, or one of its ordered indexes.
struct ReplicaMemory {
  TableId table = 0;
  FragmentId fragment = 0;
  bool is_index = false;
  std::uint64_t index = 0;  // meta::OrderedIndex::id
  std::uint64_t rows = 0, bytes = 0, hash_index_bytes = 0;
};

struct FragmentSize {
  static constexpr std::uint64_t kUnknown = UINT64_MAX;
  TableId table = 0;
  FragmentId fragment = 0;
  std::uint64_t rows = 0;
  std::uint64_t row_bytes = 0;    // in memory and on disk, with the hash index
  std::uint64_t index_bytes = 0;  // of ordered indexes
  std::uint64_t next_number = 0;  // of AUTO_INCREMENT; 0 = the counter's row is not here; or kUnknown
  std::uint64_t written_s = 0;    // since 1970; 0 = no client has written to this replica
};

// A transaction's hold on a row, or its wait for one.
struct RowLock {
  enum Flags : std::uint8_t { kExclusive = 1, kWaits = 2, kFirstHolder = 4 };
  TableId table = 0;
  FragmentId fragment = 0;
  std::uint8_t flags = 0;
  Op operation = Op::read;
  std::uint32_t row = 0;
  std::uint64_t transaction = 0;  // a hash of its id, which is a secret of its client; 0 = a reorganisation
  std::uint64_t duration_ms = 0;
  std::uint64_t number = 0, waits_for = 0;  // unique at this worker; 0 = none
};

// A wait for a row, an absent key or a range. The transactions have their public ids (activity.h).
struct ListedWait {
  std::uint64_t waiter = 0, blocker = 0;
  std::uint32_t waited_us = 0;
};
#pragma pack(pop)

}  // namespace ndb::wire
