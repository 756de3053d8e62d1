#include "txn/locks/range_locks.h"

#include <algorithm>

#include "base/probe.h"
#include "meta/new_fragments.h"

namespace ndb::txn {
namespace {

constexpr std::size_t kRowsLockedTogether = 64;

bool in_conflict(std::optional<LockMode> held, LockMode wanted) {
  return held && (*held == LockMode::exclusive || wanted == LockMode::exclusive);
}

bool has_row_lock_against(const Branch& branch, LockMode wanted) {
  const auto against = [&](const Touched& t) {
    work::add_bytes(sizeof t);
    return t.lock != 0 && in_conflict(t.mode, wanted);
  };
  return branch.live > 0 || std::any_of(branch.touched.rbegin(), branch.touched.rend(), against);
}

}  // namespace

std::optional<LockMode> RangeLocks::State::strongest() const {
  if (exclusive_keys != 0) return LockMode::exclusive;
  if (!keys.empty()) return strongest_range.value_or(LockMode::shared);
  return strongest_range;
}

std::optional<RangeLocks::KeyLock> RangeLocks::State::key_lock(const std::string& identity) const {
  const auto found = keys.find(identity);
  if (found == keys.end()) return std::nullopt;
  return found->second;
}

void RangeLocks::State::set_key_lock(const std::string& identity, std::optional<KeyLock> lock) {
  const auto entry = keys.try_emplace(identity).first;
  if (entry->second.mode == LockMode::exclusive) exclusive_keys--;
  if (!lock) {
    keys.erase(entry);
    return;
  }
  entry->second = *lock;
  if (lock->mode == LockMode::exclusive) exclusive_keys++;
}

RangeLocks::RangeUndo RangeLocks::State::merge_last() {
  NDB_CHECK(last->granted);
  RangeUndo undo{.whole = whole, .strongest_range = strongest_range};
  const LockMode mode = last->mode;
  strongest_range = std::max(strongest_range.value_or(mode), mode);
  if (last->order == nullptr) {
    whole = std::max(whole.value_or(mode), mode);
  } else if (!last->keys.empty()) {
    undo.index = last->order->id();
    Held& in = held[undo.index];
    in.order = last->order;
    if (mode == LockMode::exclusive) undo.exclusive = in.exclusive.add(last->keys);
    undo.all = in.all.add(std::move(last->keys));
  }
  last.reset();
  return undo;
}

RangeLocks::State& RangeLocks::state_of(std::uint32_t id) {
  Replica& r = *branches_[id].replica;
  const auto [state, is_new] = fragments_[&r].try_emplace(id);
  r.ranged += is_new ? 1 : 0;
  return state->second;
}

RangeLocks::State* RangeLocks::find(std::uint32_t id) {
  const auto fragment = fragments_.find(branches_[id].replica);
  if (fragment == fragments_.end()) return nullptr;
  const auto state = fragment->second.find(id);
  return state == fragment->second.end() ? nullptr : &state->second;
}

// ---- tests

template <class InHeld, class InLast>
bool RangeLocks::find_blockers(std::uint32_t id, InHeld in_held, InLast in_last) {
  found_.clear();
  const auto fragment = fragments_.find(branches_[id].replica);
  if (fragment == fragments_.end() || branches_[id].moves_rows()) return false;
  const State* own = find(id);
  const bool has_ranges = own != nullptr && (own->strongest() || (own->last && own->last->granted));
  const bool is_newcomer = branches_[id].touched.empty() && !has_ranges;
  const std::uint64_t arrival = own != nullptr && own->arrival != 0 ? own->arrival : UINT64_MAX;
  for (auto& [other, state] : fragment->second) {
    work::add(1);
    if (other == id) continue;
    if (in_held(state)) {
      found_.push_back({other, 0});
    } else if (state.last && state.last->is_claim() && in_last(*state.last)) {
      if (state.last->granted || (is_newcomer && state.arrival < arrival))
        found_.push_back({other, state.last->head.serial});
    }
  }
  return !found_.empty();
}

// The operation was not blocked, and gives up its place among those that are.
bool RangeLocks::passes(std::uint32_t id) {
  if (State* own = found_.empty() ? find(id) : nullptr) own->arrival = 0;
  return found_.empty();
}

bool RangeLocks::blocks_row(std::uint32_t id, LockMode mode) {
  find_blockers(
      id, [&](const State& s) { return in_conflict(s.whole, mode); },
      [&](const Range& r) { return r.order == nullptr && in_conflict(r.mode, mode); });
  return !passes(id);
}

bool RangeLocks::blocks_image(std::uint32_t id, Bytes key, Bytes image, Bytes before) {
  store::SortBuffer buffer;
  const auto place_in = [&](const Order& order) -> std::optional<Interval> {
    if (!before.empty() && order->same(before, image)) return std::nullopt;
    work::add(1);
    return Interval::of_key(order->sort_key(image, buffer));
  };
  const auto has_key = [&](const State& s) {
    return !s.keys.empty() && s.keys.contains(branches_[id].replica->table.shape.identity(key));
  };
  const auto in_held = [&](const State& s) {
    if (before.empty() && has_key(s)) return true;
    return s.whole || std::ranges::any_of(s.held, [&](const auto& held) {
             const std::optional<Interval> place = place_in(held.second.order);
             return place && held.second.all.overlaps(*place);
           });
  };
  find_blockers(id, in_held, [&](Range& r) {
    const std::optional<Interval> place = r.order == nullptr ? std::nullopt : place_in(r.order);
    const bool enters = r.order == nullptr || (place && r.keys.overlaps(*place));
    r.disturbed = r.disturbed || enters;
    return enters;
  });
  return !passes(id);
}

void RangeLocks::wait(std::uint32_t id) {
  NDB_PROBE("txn.waits_for_range");
  State& own = state_of(id);
  if (own.arrival == 0) own.arrival = ++arrivals_;
  own.blockers = found_;
  locks_.park_for_lock(id);
  branches_[id].waits_for_range = true;
}

// ---- locking

bool RangeLocks::lock_key(std::uint32_t id, Bytes key, LockMode mode) {
  const std::string identity = branches_[id].replica->table.shape.identity(key);
  const auto in_held = [&](const State& s) {
    if (in_conflict(s.whole, mode)) return true;
    const std::optional<KeyLock> held = s.key_lock(identity);
    return held && in_conflict(held->mode, mode);
  };
  find_blockers(id, in_held, [&](const Range& r) { return r.order == nullptr && in_conflict(r.mode, mode); });
  if (!passes(id)) return false;
  work::add(2);
  State& own = state_of(id);
  const std::optional<KeyLock> before = own.key_lock(identity);
  KeyLock lock{mode};
  if (before) lock = {std::max(before->mode, mode), before->grants};
  lock.grants.add(mode);
  own.set_key_lock(identity, lock);
  if (branches_[id].attempts()) own.key_undo.push_back({branches_[id].results_count, identity, before});
  return true;
}

// Before the commit point, a range locks no rows in a new fragment, which may lack its trees. It locks them in the old
// one, where every transaction that can meet this one locks them, too.
bool RangeLocks::meets_only_copies(const Branch& branch) const {
  const meta::Distribution& d = branch.replica->table.table->distribution;
  if (!meta::is_new_fragment(d, branch.replica->ref.fragment)) return false;
  if (branch.view == 0 || branch.view > context_.catalog->view) return false;
  return !meta::past_commit_point(d.phase_at(branch.view));
}

// An index that is not complete here cannot tell the rows, so the whole fragment is locked.
RangeLocks::Range& RangeLocks::begin(std::uint32_t id, const wire::LockedRange& range, LockMode mode) {
  State& own = state_of(id);
  const Branch& branch = branches_[id];
  if (own.last && own.last->head.serial == range.head.serial && !own.last->abandoned) return *own.last;
  keep_only_rows(id);
  if (own.last && own.last->granted) own.merge_last();
  own.arrival = ++arrivals_;
  Range& r = own.last.emplace(Range());
  r.head = range.head;
  r.mode = mode;
  r.first_row = branch.touched.size();
  r.changed_bytes = branch.changes.size();
  const store::OrderedIndexes::Orders& orders = branch.replica->table.orders;
  const auto order = std::ranges::find(orders, std::uint64_t{range.head.index}, &store::SortOrder::id);
  const bool is_complete = branch.replica->rows.ordered().find(range.head.index) != nullptr;
  if (order != orders.end() && (is_complete || meets_only_copies(branch))) r.order = *order;
  r.keys = Interval::between({range.first, (range.head.flags & wire::RangeLock::kBehindFirst) != 0},
                             {range.last, (range.head.flags & wire::RangeLock::kBehindLast) != 0});
  return r;
}

void RangeLocks::find_ranges(std::uint32_t id, const Range& range) {
  const auto in_held = [&](const State& s) {
    if (range.order == nullptr) return in_conflict(s.strongest(), range.mode);
    const auto held = s.held.find(range.order->id());
    return in_conflict(s.whole, range.mode) || (held != s.held.end() && held->second.conflicts(range.keys, range.mode));
  };
  find_blockers(id, in_held, [&](const Range& r) {
    if (!in_conflict(r.mode, range.mode)) return false;
    return r.order == nullptr || range.order == nullptr || (r.order == range.order && r.keys.overlaps(range.keys));
  });
}

// Nothing: the slice is over.
std::optional<bool> RangeLocks::has_image_in(std::uint32_t writer, const Range& range, Slice& slice) {
  const Writer& changes = branches_[writer].changes;
  Images& images = state_of(writer).images[range.order->id()];
  store::SortBuffer buffer;
  Bytes rest = changes.view().substr(std::min(images.seen, changes.size()));
  for (ChangeView c; next_change(rest, &c); images.seen = changes.size() - rest.size()) {
    if (slice.over()) return std::nullopt;
    work::add(4);
    if (!c.image.empty()) images.keys.emplace(range.order->sort_key(c.image, buffer));
  }
  const auto first = images.keys.lower_bound(range.keys.from);
  return first != images.keys.end() && range.keys.contains(*first);
}

// A client may keep its change of a locked row until its commit. Nothing: the slice is over.
std::optional<bool> RangeLocks::may_write_in(std::uint32_t writer, Range& range, Slice& slice) {
  const Branch& b = branches_[writer];
  if (b.straight || b.state == BranchState::undoing) return false;  // nobody can know of its change yet
  if (range.order == nullptr) return has_row_lock_against(b, LockMode::shared);
  const std::optional<bool> has_image = b.changes.empty() ? false : has_image_in(writer, range, slice);
  if (has_image != false || b.released != 0) return has_image;
  store::SortBuffer buffer;
  // From the back, because the last row takes the place of one that is unlocked.
  std::size_t& left = range.unseen_rows.try_emplace(writer, SIZE_MAX).first->second;
  for (left = std::min(left, b.touched.size()); left > 0; left--) {
    if (slice.over()) return std::nullopt;
    const Touched& t = b.touched[left - 1];
    if (t.lock == 0 || t.mode != LockMode::exclusive || t.inserted) continue;
    work::add(2);
    if (range.keys.contains(range.order->sort_key(b.replica->rows.in_memory(t.row), buffer))) return true;
  }
  return false;
}

// False: the slice is over. The straight path keeps no image in its branch, but it ends soon, and none begins now.
bool RangeLocks::find_writers(std::uint32_t id, Range& range, Slice& slice) {
  const Replica* r = branches_[id].replica;
  if (r->branches == 1) return true;
  work::add(branches_.in_use() / 8);
  for (const std::uint32_t other : branches_) {
    const Branch& b = branches_[other];
    if (b.replica != r || other == id || b.touched.empty()) continue;
    if (b.moves_rows() && b.state != BranchState::undoing) continue;
    std::optional<bool> blocks = b.straight;
    if (range.head.awaits_writers()) {
      blocks = may_write_in(other, range, slice);
    } else if (range.order == nullptr) {
      blocks = has_row_lock_against(b, range.mode);
    } else if (!b.straight && !b.changes.empty()) {
      blocks = has_image_in(other, range, slice);
    }
    if (!blocks) return false;
    if (*blocks) found_.push_back({other, 0});
  }
  return true;
}

// Later writers do not count, so they cannot starve it.
RangeLocks::Grant RangeLocks::await_writers(std::uint32_t id, Range& range, Slice& slice) {
  found_.clear();
  if (!find_writers(id, range, slice)) return Grant::unfinished;
  State& own = state_of(id);
  if (std::exchange(range.knows_writers, true)) {
    std::erase_if(found_,
                  [&](const Blocker& b) { return std::ranges::count(own.blockers, b.branch, &Blocker::branch) == 0; });
  }
  if (!found_.empty()) return Grant::blocked;
  own.last.reset();
  own.arrival = 0;
  return Grant::granted;
}

// Its removal may be in the stream already, and waits for no lock. Writers lock the row where it is now.
static bool is_left_behind(const Replica& r, std::uint64_t hash) {
  const meta::Distribution& d = r.table.table->distribution;
  return d.phase == meta::Phase::cleaning && d.next[meta::bucket_of(hash)] != r.ref.fragment;
}

RangeLocks::Grant RangeLocks::lock_rows(std::uint32_t id, Range& range, Slice& slice) {
  Branch& branch = branches_[id];
  if (meets_only_copies(branch)) return Grant::granted;
  const store::Fragment& rows = branch.replica->rows;
  const store::Tree* tree = rows.ordered().find(range.order->id());
  if (tree == nullptr) return range.order.reset(), context_.continue_soon(), Grant::unfinished;
  const store::SortPlace last{range.keys.to, range.keys.to.empty()};
  store::SortBuffer buffer;
  for (bool more = !range.keys.empty(); more;) {
    rows_.clear();
    const bool begun = !range.walked.empty();
    more = tree->range({begun ? range.walked : range.keys.from, begun}, last, false, kRowsLockedTogether, rows_);
    rows.fetch(rows_);
    for (const store::RowRef row : rows_) {
      if (slice.over()) return Grant::unfinished;
      work::add(2);
      const std::uint64_t hash = rows.hash_of(row);
      if (rows.row(row)->removed() || is_left_behind(*branch.replica, hash)) {
        range.walked = range.order->sort_key(rows.in_memory(row), buffer);
        continue;
      }
      std::size_t touched = 0;
      const LockTable::Grant grant = locks_.acquire(id, row, range.mode, &touched);
      if (grant != LockTable::Grant::granted) return grant == LockTable::Grant::wait ? Grant::parked : Grant::full;
      branch.touched[touched].hash = hash;
      range.walked = range.order->sort_key(rows.in_memory(row), buffer);
      range.sum += rows.sum_of(*rows.row(row));
    }
    if (!more && std::exchange(range.disturbed, false)) {
      NDB_PROBE("txn.range_is_walked_again");
      range.walked.clear();
      range.sum = 0;
      more = true;
    }
  }
  return Grant::granted;
}

RangeLocks::Grant RangeLocks::lock(std::uint32_t id, const wire::LockedRange& wanted, LockMode mode,
                                   std::uint64_t* sum) {
  Range& range = begin(id, wanted, mode);
  Slice slice(context_);
  if (range.head.awaits_writers()) return await_writers(id, range, slice);
  find_ranges(id, range);
  if (found_.empty() && !find_writers(id, range, slice)) return Grant::unfinished;
  if (!found_.empty()) return Grant::blocked;
  if (range.walked.empty()) range.disturbed = false;
  if (const Grant g = range.order == nullptr ? Grant::granted : lock_rows(id, range, slice); g != Grant::granted)
    return g;
  range.granted = true;
  range.behind_rows = branches_[id].touched.size();
  Replica& r = *branches_[id].replica;
  const store::Tree* tree = range.order == nullptr ? nullptr : r.rows.ordered().find(range.order->id());
  if (tree != nullptr && (range.head.flags & wire::RangeLock::kHome) == 0)
    TrafficMeter::count_locks(r, *tree, {wanted.first, wanted.last, 1, range.behind_rows - range.first_row},
                              context_.now);
  State& own = state_of(id);
  own.arrival = 0;
  *sum = range.order == nullptr ? branches_[id].replica->rows.checksum() : range.sum;
  if (branches_[id].attempts() && !wanted.head.keeps_only_rows()) {
    own.range_undo.push_back(own.merge_last());
    own.range_undo.back().operation = branches_[id].results_count;
  }
  return Grant::granted;
}

// ---- releasing

// In the order of their arrival.
void RangeLocks::wake_behind(std::uint32_t id) {
  NDB_CHECK(branches_[id].replica->ranged != 0);
  std::map<std::uint64_t, std::uint32_t> waiters;
  for (const auto& [other, state] : fragments_.at(branches_[id].replica)) {
    work::add(1);
    const bool waits = branches_[other].waits_for_lock() && branches_[other].waits_for_range;
    if (waits && std::ranges::count(state.blockers, id, &Blocker::branch) != 0) waiters[state.arrival] = other;
  }
  for (const auto& [arrival, waiter] : waiters) locks_.wake(waiter);
}

void RangeLocks::give_up(std::uint32_t id) {
  State* own = find(id);
  if (own == nullptr) return;
  own->arrival = 0;
  if (!own->last || own->last->granted || std::exchange(own->last->abandoned, true)) return;
  own->last->behind_rows = branches_[id].touched.size();
  wake_behind(id);
}

void RangeLocks::release(std::uint32_t id, std::uint32_t serial) {
  State* own = find(id);
  if (own == nullptr || !own->last || own->last->head.serial != serial) return;
  NDB_PROBE("txn.range_released");
  std::vector<Touched>& touched = branches_[id].touched;
  const bool is_untouched =
      touched.size() == own->last->behind_rows && branches_[id].changes.size() == own->last->changed_bytes;
  for (; is_untouched && touched.size() > own->last->first_row; touched.pop_back()) {
    if (touched.back().grants.is_pinned() || touched.back().inserted) break;
    locks_.release(id, touched.back(), false);
  }
  own->last.reset();
  wake_behind(id);
}

void RangeLocks::keep_only_rows(std::uint32_t id) {
  State* own = find(id);
  if (own == nullptr || !own->last || !own->last->head.keeps_only_rows()) return;
  own->last.reset();
  wake_behind(id);
}

void RangeLocks::unlock_key(std::uint32_t id, Bytes key, LockMode mode) {
  State* own = find(id);
  if (own == nullptr) return;
  const std::string identity = branches_[id].replica->table.shape.identity(key);
  std::optional<KeyLock> lock = own->key_lock(identity);
  if (!lock) return;
  lock->grants.cancel(mode);
  if (!lock->grants.any_exclusive()) lock->mode = LockMode::shared;
  if (!lock->grants.any()) lock.reset();
  own->set_key_lock(identity, lock);
}

void RangeLocks::begin_attempt(std::uint32_t id) {
  State* own = find(id);
  if (own == nullptr) return;
  own->key_undo.clear();
  own->range_undo.clear();
}

void RangeLocks::retract(std::uint32_t id) {
  State* own = find(id);
  if (own == nullptr) return;
  const std::uint16_t kept = branches_[id].attempt->kept;
  for (auto& log = own->key_undo; !log.empty() && log.back().operation >= kept; log.pop_back()) {
    work::add(1);
    own->set_key_lock(log.back().identity, log.back().before);
  }
  for (auto& log = own->range_undo; !log.empty() && log.back().operation >= kept; log.pop_back()) {
    work::add(1);
    const RangeUndo& undo = log.back();
    own->whole = undo.whole;
    own->strongest_range = undo.strongest_range;
    if (undo.all) own->held.at(undo.index).all.undo(*undo.all);
    if (undo.exclusive) own->held.at(undo.index).exclusive.undo(*undo.exclusive);
  }
  // A retracted image must not keep ranges waiting.
  std::erase_if(own->images, [&](const auto& entry) { return entry.second.seen > branches_[id].changes.size(); });
}

void RangeLocks::changes_undone(std::uint32_t id) {
  State* own = find(id);
  if (own == nullptr) return;
  for (auto& [index, images] : own->images) images.seen = std::min(images.seen, branches_[id].changes.size());
}

void RangeLocks::end(std::uint32_t id) {
  Replica& r = *branches_[id].replica;
  wake_behind(id);
  r.ranged -= static_cast<std::uint32_t>(fragments_.at(&r).erase(id));
  if (r.ranged == 0) fragments_.erase(&r);
}

// ---- the graph of waits

std::vector<RangeLocks::Blocker> RangeLocks::blockers_of(std::uint32_t id) const {
  const State* own = find(id);
  return own == nullptr ? std::vector<Blocker>() : own->blockers;
}

std::uint32_t RangeLocks::range_behind(LockTable::Holder holder) const {
  const State* own = find(holder.first);
  if (own == nullptr || !own->last || !own->last->is_claim() || holder.second < own->last->first_row) return 0;
  return !own->last->granted || holder.second < own->last->behind_rows ? own->last->head.serial : 0;
}

const wire::RangeLock* RangeLocks::pending(std::uint32_t id) const {
  const State* own = find(id);
  return own != nullptr && own->last && !own->last->granted && own->last->is_claim() ? &own->last->head : nullptr;
}

}  // namespace ndb::txn
