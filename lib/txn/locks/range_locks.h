// Locks on what has no row yet: an absent key, an interval of an ordered index, or a whole fragment.
//
// A key or an interval keeps new images out. The rows that an interval has already get ordinary row locks; a whole
// fragment needs none, because every row lock tests it. Two overlapping locks conflict if one is exclusive.
//
// A range is *pending* until no other branch has an uncommitted image in it and its rows are locked. Meanwhile it holds
// up only later branches that have nothing in the fragment yet, so it neither starves nor blocks those it waits for.
//
// A blocked branch is parked until one of its blockers ends, and then repeats its operation. Fragments in which
// Replica::ranged is 0 need none of these tests.
#pragma once
#include <optional>
#include <set>

#include "txn/locks/intervals.h"
#include "txn/locks/lock_table.h"
#include "txn/slice.h"
#include "wire/range_lock.h"

namespace ndb::txn {

class RangeLocks {
 public:
  RangeLocks(Context& context, Pool<Branch>& branches, LockTable& locks)
      : context_(context), branches_(branches), locks_(locks) {}

  // ---- True: other branches are in the way, and wait() may follow.
  bool blocks_row(std::uint32_t id, LockMode mode);
  // `before`: the row as it is committed; empty if it is new.
  bool blocks_image(std::uint32_t id, Bytes key, Bytes image, Bytes before);
  void wait(std::uint32_t id);

  bool lock_key(std::uint32_t id, Bytes key, LockMode mode);  // of an absent row. False: as true above
  enum class Grant : std::uint8_t { granted, blocked, parked, unfinished, full };
  // It goes on where the last call with this serial number has stopped. *sum: of the hashes of its rows.
  Grant lock(std::uint32_t id, const wire::LockedRange& range, LockMode mode, std::uint64_t* sum);
  void give_up(std::uint32_t id);  // a pending range; its rows stay locked
  void release(std::uint32_t id, std::uint32_t serial);
  void keep_only_rows(std::uint32_t id);  // of the last range, if it has wire::RangeLock::kOnlyRows
  void unlock_key(std::uint32_t id, Bytes key, LockMode mode);  // cancels one lock_key()
  void begin_attempt(std::uint32_t id);                         // earlier locks can no longer be retracted
  void retract(std::uint32_t id);      // the keys and ranges behind Attempt::kept; not their rows
  void wake_behind(std::uint32_t id);  // the branch has released something. REQUIRES: Replica::ranged != 0
  void changes_undone(std::uint32_t id);
  void end(std::uint32_t id);  // the branch has released its rows

  // ---- for the graph of waits
  struct Blocker {
    std::uint32_t branch = 0;
    std::uint32_t serial = 0;  // of its last range, if only that is in the way; else 0
  };
  std::vector<Blocker> blockers_of(std::uint32_t id) const;
  std::uint32_t range_behind(LockTable::Holder holder) const;  // the same serial number, for a row lock
  const wire::RangeLock* pending(std::uint32_t id) const;      // null: it is not locking a range

 private:
  using Order = std::shared_ptr<const store::SortOrder>;
  struct Range {
    wire::RangeLock head;
    Order order;  // null: the whole fragment
    Interval keys;
    LockMode mode = LockMode::shared;
    bool granted = false;
    bool abandoned = false;
    bool knows_writers = false;                        // that it awaits: they are State::blockers
    bool disturbed = false;                            // an image has entered it since the walk over its rows began
    std::string walked;                                // the sort key of the last row that was locked
    std::uint64_t sum = 0;                             // of those
    std::size_t first_row = 0, behind_rows = 0;        // in Branch::touched
    std::size_t changed_bytes = 0;                     // of the branch, when it began
    std::map<std::uint32_t, std::size_t> unseen_rows;  // of each branch, while it looks for writers to await
    bool is_claim() const { return !abandoned && !head.awaits_writers(); }  // others have to respect it
  };
  struct Held {  // in one index
    Order order;
    Intervals all, exclusive;
    bool conflicts(const Interval& keys, LockMode mode) const {
      return (mode == LockMode::exclusive ? all : exclusive).overlaps(keys);
    }
  };
  struct Images {  // the sort keys of a branch's changes, also of those that a rollback could bring back
    std::size_t seen = 0;
    std::set<std::string> keys;
  };
  struct KeyLock {
    LockMode mode = LockMode::shared;
    Grants grants{};
  };
  struct KeyUndo {
    std::uint16_t operation = 0;  // of the attempt
    std::string identity;
    std::optional<KeyLock> before;
  };
  struct RangeUndo {
    std::uint16_t operation = 0;
    std::optional<LockMode> whole, strongest_range;  // as they were before
    std::uint64_t index = 0;
    std::optional<Intervals::Merge> all{}, exclusive{};
  };
  struct State {  // of one branch
    std::optional<LockMode> whole, strongest_range;
    std::map<std::string, KeyLock> keys;  // absent ones, by identity
    std::size_t exclusive_keys = 0;
    std::vector<KeyUndo> key_undo;  // these two: of the last attempt
    std::vector<RangeUndo> range_undo;
    std::map<std::uint64_t, Held> held;  // by index
    std::optional<Range> last;           // apart from the others, so that it can be released
    std::map<std::uint64_t, Images> images;
    std::uint64_t arrival = 0;  // of the operation that is blocked or pending; 0 = none is
    std::vector<Blocker> blockers;
    std::optional<LockMode> strongest() const;  // of all but `last`
    std::optional<KeyLock> key_lock(const std::string& identity) const;
    void set_key_lock(const std::string& identity, std::optional<KeyLock> lock);
    RangeUndo merge_last();  // into `held` or `whole`. REQUIRES: it is granted
  };
  using States = std::map<std::uint32_t, State>;

  State& state_of(std::uint32_t id);
  State* find(std::uint32_t id);
  const State* find(std::uint32_t id) const { return const_cast<RangeLocks*>(this)->find(id); }
  template <class InHeld, class InLast>
  bool find_blockers(std::uint32_t id, InHeld in_held, InLast in_last);
  bool passes(std::uint32_t id);
  Range& begin(std::uint32_t id, const wire::LockedRange& range, LockMode mode);
  void find_ranges(std::uint32_t id, const Range& range);
  bool find_writers(std::uint32_t id, Range& range, Slice& slice);
  std::optional<bool> has_image_in(std::uint32_t writer, const Range& range, Slice& slice);
  std::optional<bool> may_write_in(std::uint32_t writer, Range& range, Slice& slice);
  Grant await_writers(std::uint32_t id, Range& range, Slice& slice);
  bool meets_only_copies(const Branch& branch) const;
  Grant lock_rows(std::uint32_t id, Range& range, Slice& slice);

  Context& context_;
  Pool<Branch>& branches_;
  LockTable& locks_;
  std::map<const Replica*, States> fragments_;
  std::vector<Blocker> found_;  // by the last test
  std::uint64_t arrivals_ = 0;
  std::vector<store::RowRef> rows_;  // scratch
};

}  // namespace ndb::txn
