// The scans of a RowSource that read rows without locks, and then lock them and look at them again.
#include <algorithm>
#include <utility>

#include "handler/row_source.h"

namespace ndb::handler {
namespace {
constexpr std::size_t kLockedBeforeOverlap = 1024;
}  // namespace

// An owner that has taken many rows will take many more.
std::size_t RowSource::lock_batch() const {
  constexpr std::size_t kLockedTogetherMax = 4096;
  return std::clamp<std::size_t>(locked_ / 4, kLockedTogether, kLockedTogetherMax);
}

std::size_t RowSource::next_lock_batch() const {
  const std::size_t needed = locking_.needed;
  if (needed == 0) return locking_.batch < kLockedTogether ? std::max(locking_.batch, 1u) : lock_batch();
  if (granted_ >= needed && locking_.wait == client::Wait::skip) return 1;  // others would skip a spare row
  return std::clamp<std::size_t>(granted_ < needed ? needed - granted_ : (granted_ - needed) / 4, 1, lock_batch());
}

// Of the first rows of scanned_. They are views of `room`.
std::vector<Bytes> RowSource::keys_of_next(std::size_t most, Writer& room) const {
  store::KeyBuffer buffer;
  std::size_t count = 0;
  for (Reader r(scanned_.rest()); r.left() > 0 && count < most; count++)
    room.bytes16(table_.shape().key_of(r.bytes32(), buffer));
  std::vector<Bytes> keys(count);
  Reader r(room.view());
  for (Bytes& key : keys) key = r.bytes16();
  return keys;
}

// Of the rows that lock_ahead() has asked for. False: it holds none of them.
Result<bool> RowSource::take_locks_ahead(const EachLocked& each) {
  const auto ahead = std::exchange(ahead_, nullptr);
  Result<bool> held = ahead != nullptr && ahead->locking.lock == locking_.lock ? x_.locks().await_locks(*ahead) : false;
  if (!held || !*held) return held;
  store::KeyBuffer buffer;
  for (Reader locked(ahead->images.view()); locked.left() > 0; locked_++) {
    const Bytes seen = scanned_.pop(), image = locked.bytes32();
    if (x_.locks().has_buffer()) x_.locks().note_lock(table_, table_.shape().key_of(seen, buffer), image, locking_);
    each(seen, image);
  }
  return true;
}

// It waits for no row that its owner may never ask for: a batch ends before such a lock. True: the locks are new.
Result<bool> RowSource::lock_next_rows(const EachLocked& each) {
  const std::size_t most = next_lock_batch();
  Writer room;
  const std::vector<Bytes> keys = keys_of_next(most, room);
  if (most >= kLockedTogether) locked_ += keys.size();
  std::vector<Bytes> seen(keys.size());
  std::vector<LockSet::Key> wanted;
  wanted.reserve(keys.size());
  Locking locking = locking_;
  Reader rows(scanned_.rest());
  for (Bytes& image : seen) locking.row_bytes += static_cast<std::uint32_t>((image = rows.bytes32()).size());
  locking.row_bytes = options_.columns.empty() ? locking.row_bytes / static_cast<std::uint32_t>(seen.size()) : 0;
  const auto take = [&](std::size_t i, Bytes image) {
    scanned_.pop();
    each(seen[i], image);
  };
  if (has_locked(keys)) {
    for (std::size_t i = 0; i < keys.size(); i++) take(i, seen[i]);
    return false;
  }
  if (x_.read_view().has_snapshot()) return Error::read_only_snapshot;
  for (const Bytes key : keys) wanted.push_back({&table_, key, locking.lock});
  const bool has_spare_rows = locking.needed != 0 && granted_ >= locking.needed && keys.size() > 1;
  if (has_spare_rows && x_.locks().can_try_locks()) {
    const std::size_t bytes_before = scanned_.rest().size();
    const client::Wait patience = std::exchange(locking.wait, client::Wait::refuse);
    const Failure failure = x_.locks().lock(wanted, locking, take);
    if (failure && failure.error != Error::row_locked) return failure;
    if (scanned_.rest().size() != bytes_before) return true;
    locking.wait = patience;
    wanted.resize(1);
  }
  if (Failure failure = x_.locks().lock(wanted, locking, take)) return failure;
  return true;
}

// Moves the next rows that the scan saw to ready_, locked and as they are now.
Failure RowSource::lock_some() {
  if (x_.interrupted()) return {Error::cancelled, "interrupted"};
  if (locking_.wait == client::Wait::skip) return lock_free_rows();
  ready_.clear();
  Bytes moved;  // the first row that has changed its place, as the scan saw it
  bool is_gone = false;
  std::size_t found = 0, before_moved = 0;
  const auto admit = [&](Bytes seen, Bytes image) {
    if (moved.empty()) before_moved = found;
    if (!image.empty()) found++;
    if (!moved.empty()) return;
    if (image.empty() || (image != seen && !matches(image))) return void(is_gone = true);
    if (sorted_ && !order_->same(seen, image)) return void(moved = seen);
    ready_.push(image);
    granted_++;
  };
  const Result<bool> was_ahead = take_locks_ahead(std::ref(admit));
  if (!was_ahead) return was_ahead.failure();
  const Result<bool> has_new_locks = *was_ahead ? false : lock_next_rows(std::ref(admit));
  Failure f = has_new_locks.failure();
  // The transaction that has taken a row out of the scan may have put another one in.
  if (!f && (!moved.empty() || (is_gone && seeks_successors_ && granted_ == 0))) {
    const bool resumes = !seeks_successors_ && has_isolation_level();
    if (*has_new_locks) f = give_back_locks(resumes ? found - before_moved : found);
    if (!f && resumes) return resume_at(moved);
    if (!f) f = {Error::row_changed, {}};
  }
  if (!f) f = lock_ahead();
  if (f) ready_.clear();
  return f;
}

// Those of the last request. A scan that kept them while it waits for an earlier row could close a cycle.
Failure RowSource::give_back_locks(std::size_t count) {
  ProvisionalLocks* locks = locking_.provisional ? x_.locks().provisional_locks() : nullptr;
  if (locks == nullptr || locking_.absent_keys) return {};
  const std::vector<ProvisionalLocks::Grant> grants = locks->withdraw_last(count);
  std::vector<LockSet::Key> keys;
  for (const ProvisionalLocks::Grant& grant : grants) {
    if (x_.writes().own(grant.table->id(), grant.key) == nullptr) keys.push_back({grant.table, grant.key, grant.lock});
  }
  return x_.locks().unlock(keys);
}

// Reads the rest of the range again, from the place that this row had. The rows before it are ready, or were returned.
Failure RowSource::resume_at(Bytes image) {
  if (!options_.range) return {Error::internal, {}};
  client::RangeOptions& range = *options_.range;
  store::SortBuffer buffer;
  (range.descending ? range.last : range.first) = order_->sort_key(image, buffer);
  (range.descending ? range.behind_last : range.behind_first) = range.descending;
  Queue ready = std::move(ready_);
  const std::size_t granted = granted_;
  nothing();
  if (Failure f = start_scan()) return f;
  ready_ = std::move(ready);
  granted_ = granted;
  return {};
}

Failure RowSource::lock_ahead() {
  if (!locking_.reads_all || locking_.wait != client::Wait::wait || locked_ < kLockedBeforeOverlap ||
      !locked_first_.empty())
    return {};
  if (Failure f = scanned_.empty() && !scan_over_ ? more() : Failure{}) return f;
  if (scanned_.empty()) return {};
  Writer room;
  auto rows = x_.locks().lock_ahead(table_, keys_of_next(lock_batch(), room), locking_);
  if (rows) ahead_ = std::move(*rows);
  return rows.failure();
}

// ---- SKIP LOCKED

void RowSource::skip_locked_rows(client::ScanOptions* options) {
  constexpr std::uint32_t kSpareRows = 16;  // others may take some of the free rows first
  const wire::SkipLocked asker{x_.client().id(), locking_.lock == client::Lock::exclusive};
  options->skip_locked = asker;
  if (options->range && options->range->wanted != 0) options->range->wanted += kSpareRows;
  if (asker.txn == TxnId{} && asker.exclusive != 0 && !x_.writes().has_changes()) unlocked_since_ = RowClaims::now();
}

// As lock_some(), but it keeps no lock on a row that it does not return.
Failure RowSource::lock_free_rows() {
  RowClaims claims(unlocked_since_.value_or(0));
  const std::uint64_t table_hash = x_.cluster().catalog()->cluster_id + table_.id();
  const std::size_t most = next_lock_batch();
  std::vector<Bytes> seen;
  std::vector<std::string> keys;
  store::KeyBuffer buffer;
  while (!scanned_.empty() && seen.size() < most) {
    const Bytes image = scanned_.pop(), key = table_.shape().key_of(image, buffer);
    if (unlocked_since_ && !claims.claim(block_hash(key) + (table_hash << 32))) continue;
    seen.push_back(image);
    keys.emplace_back(key);
  }
  if (most >= kLockedTogether) locked_ += seen.size();
  ready_.clear();
  const bool is_provisional = locking_.provisional && x_.locks().provisional_locks() != nullptr;
  std::vector<LockSet::Key> unwanted;
  const auto take = [&](std::size_t i, Bytes image) {
    const bool is_displaced = sorted_ && !order_->same(seen[i], image);
    if (!is_displaced && matches(image)) {
      ready_.push(image);
      granted_++;
      unlocked_since_.reset();
    } else if (!is_provisional && x_.writes().own(table_.id(), keys[i]) == nullptr) {
      unwanted.push_back({&table_, keys[i], locking_.lock});
    }
  };
  Failure failure = x_.locks().lock(table_, std::vector<Bytes>(keys.begin(), keys.end()), locking_, take);
  if (!failure) failure = x_.locks().unlock(unwanted);
  if (failure) ready_.clear();
  return failure;
}

}  // namespace ndb::handler
