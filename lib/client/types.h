// The plain types that the blocking API (cluster.h) shares with the machine behind it (machine.h).
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "env/limits.h"
#include "wire/skip_locked.h"

namespace ndb::env {
class Machine;
}
namespace ndb::store {
class Groups;
}

namespace ndb::client {

struct Endpoint {
  std::string host;
  std::uint16_t port = 0;
};

class Host;
using MakeHost = std::function<std::unique_ptr<Host>(env::Machine&)>;

// ---- transactions

using Handle = std::uint32_t;  // a slot
inline constexpr Handle kNoHandle = UINT32_MAX;

inline constexpr Time kNodesLockWait = -1;  // ClientMachine::set_lock_wait()

enum class Intent : std::uint8_t {
  write,
  replay,                // of changes that have passed their constraints elsewhere, and bring cascades and parts along
  restore,               // the same, but the long values that a row gives up lose their parts
  unchecked,             // the writer tests checks and foreign keys afterwards; nothing cascades
  without_foreign_keys,  // they are not tested, and nothing cascades; checks apply
  // The request reads rows of a table that is being altered:
  fill,    // each gets its rows in the tables that are being filled
  verify,  // each must have them, and obey the new constraints
};

// Why InnoDB would refuse a cascade. The plan runs it all the same, as it does for the other front ends.
enum class CascadeLimit : std::uint8_t {
  none,
  depth,      // it has more than 15 levels
  own_table,  // an update leads to another update of its table
};

// ---- scans

using ScanHandle = std::uint32_t;
inline constexpr ScanHandle kNoScan = UINT32_MAX;

// The rows between two places of an ordered index, in its order; client/reads/index_range.h makes it.
struct RangeOptions {
  std::uint64_t index = 0;  // meta::OrderedIndex::id
  std::string first, last;  // store::SortPlace
  bool behind_first = false, behind_last = true;
  bool descending = false;   // from the last place back to the first
  std::uint32_t wanted = 0;  // about so many rows are needed, and no more are fetched at first; 0 = unknown
};

struct ScanOptions {
  std::string filter{};  // store/filter.h; empty = all rows
  bool count_only = false;
  bool summary = false;  // instead of rows a description of each fragment (wire::kScanSummary)
  std::optional<RangeOptions> range{};
  std::uint16_t batch_rows = 0;  // 0 = the server's choice
  std::uint32_t parallel = limits::kClientScanParallel;
  std::uint8_t flags = 0;  // wire::kScanUncommitted, wire::kScanRetired
  // False, without a range: each batch has a moment of its own. Such a scan holds nothing, and is never too old.
  bool stable = true;
  std::uint64_t snapshot = 0;  // set by Snapshot::scan(): the rows of all fragments are those of one moment
  // The columns that the owner reads; none = all. Data nodes may leave out the others, whose values then mean nothing.
  // Those of the primary key and of the range's index always come.
  std::vector<std::uint16_t> columns{};
  // Set by aggregate() (aggregate.h): the data nodes aggregate the rows, and the scan merges their groups into these,
  // which are complete when it has finished. It returns only an empty row now and then, so that its owner can stop.
  std::shared_ptr<store::Groups> groups{};
  // False: an equality in a global index asks every fragment. A scan that relies on locks needs that, because the
  // commit that it has waited for may not have reached the index's directory yet.
  bool uses_directory = true;
  // In an SQL server: an interrupted range goes on behind its last row, even if rows have moved across that place.
  // InnoDB's reads outside a snapshot miss or repeat such rows, too.
  bool allows_moved_rows = false;
  // Of a range: data nodes may leave out the rows that other transactions have locked.
  std::optional<wire::SkipLocked> skip_locked{};
  // Without a range: all rows that pass the filter are in this bucket, so no other fragment is asked.
  std::optional<std::uint16_t> bucket{};
};

// ---- snapshots

using SnapshotId = std::uint64_t;  // 0 = none
using ReadId = std::uint64_t;

struct SnapshotKey {
  std::uint64_t hash = 0;
  std::string bytes;
};

}  // namespace ndb::client
