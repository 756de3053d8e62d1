// The records (records.h) of a drain: before planned work changes tables or primaries, the transactions that use them
// end, and new ones wait at a gate. docs/internals/DRAINS.md explains it.
#pragma once
#include "wire/records.h"

namespace ndb::wire {

inline constexpr Time kDrainBeat = 200 * kMillisecond;         // orders and notes are repeated so often,
inline constexpr Time kDrainOrderLasts = 3 * kSecond;          // and end by themselves after this time
inline constexpr Time kBriefTransaction = 300 * kMillisecond;  // a gate first closes for so long

// A transaction with a branch in one of the tables, or in the group, is a *user*.
struct DrainScope {
  std::vector<TableId> tables{};  // ascending
  GroupId group = kNoGroup;
  View snapshots_since = 0;     // the work would end the snapshots of earlier views
  bool allows_replays = false;  // users that their clients can replay need not end (wire/replay.h)
  NDB_FIELDS(tables, group, snapshots_since, allows_replays)
  friend bool operator==(const DrainScope&, const DrainScope&) = default;
};

struct DrainOrder {
  enum class Gate : std::uint8_t {
    open,
    closed,  // to transactions that hold no lock yet
    sealed,  // to all but the users
  };
  std::uint64_t id = 0;     // unique in the cluster
  std::uint32_t round = 0;  // counts the changes of the order
  Gate gate = Gate::open;
  DrainScope scope{};
  View done_in = 0;         // the order is void from this view on; 0 = unknown
  Time age_limit = kNever;  // older users are aborted
  std::string work{};       // for operators
  NDB_FIELDS(id, round, gate, scope, done_in, age_limit, work)
  friend bool operator==(const DrainOrder&, const DrainOrder&) = default;
};

struct DrainReport {
  std::uint64_t id = 0;
  std::uint32_t round = 0;
  bool has_users = false;
  bool has_retried_users = false;  // with wire::kRetried; they do not count above
  bool has_slow_users = false;     // older than kBriefTransaction when the round began
  bool has_snapshots = false;
  NDB_FIELDS(id, round, has_users, has_retried_users, has_slow_users, has_snapshots)
  friend bool operator==(const DrainReport&, const DrainReport&) = default;

  void add(const DrainReport& other) {
    has_users |= other.has_users;
    has_retried_users |= other.has_retried_users;
    has_slow_users |= other.has_slow_users;
    has_snapshots |= other.has_snapshots;
  }
};

struct DrainNote {
  bool is_final = false;  // it tells of an abort, and not of a wait
  std::string sentence;
  NDB_FIELDS(is_final, sentence)
  friend bool operator==(const DrainNote&, const DrainNote&) = default;
};

// Each list replaces the sender's last one.
template <class Item, Type type>
struct DrainList {
  static constexpr Type kType = type;
  std::vector<Item> items;
  NDB_FIELDS(items)
};
using DrainOrders = DrainList<DrainOrder, Type::drain_orders>;
using DrainReports = DrainList<DrainReport, Type::drain_reports>;
using DrainNotes = DrainList<DrainNote, Type::drain_notes>;

}  // namespace ndb::wire
