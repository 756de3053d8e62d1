#include "handler/lock_set.h"

#include <deque>

#include "client/any_key.h"
#include "client/context.h"
#include "client/retry.h"
#include "handler/transaction.h"
#include "handler/write_buffer.h"
#include "wire/absent_keys.h"
#include "wire/short_rows.h"

namespace ndb::handler {

namespace {

// Tries to lock a row, in a transaction of its own because a refusal ends it. no_write_right is the negative answer.
Failure probe_write_right(client::Cluster& cluster, const client::Table& table) {
  const std::string key = client::any_key(table.definition(), 0xa5);
  client::Transaction probe = cluster.begin();
  // The library resends a transaction's first request while a READ lock refuses it, so a plain read goes first.
  if (Failure failure = probe.add(wire::Op::read, table, key)) return failure;
  if (Failure failure = probe.execute()) return failure;
  if (Failure failure = probe.add(wire::Op::read_exclusive, table, key, {}, wire::kNoWait)) return failure;
  Failure failure = probe.execute();
  if (failure.error == Error::lock_timeout) return {};  // nodes check rights before table locks
  return failure;
}

}  // namespace

Result<bool> LockSet::may_lock(const client::Table& table) {
  if (x_.writes().changed(table.id()) != nullptr) return true;
  if (const auto known = lockable_.find(table.id()); known != lockable_.end()) return known->second;
  if (const std::optional<bool> told = x_.cluster().may_write(table)) return *told;
  client::Retry retry(x_.cluster(), limits::kClientDeadline, x_.interrupted);
  retry.obey_lock_wait_timeout().start_now();
  const Failure failure = retry.run([&] { return probe_write_right(x_.cluster(), table); });
  if (failure && failure.error != Error::no_write_right) return failure;
  lockable_[table.id()] = !failure;
  return !failure;
}

Failure LockSet::flush_for_locks() { return buffer_ != nullptr ? buffer_->flush_for_locks() : x_.writes().flush(); }

bool LockSet::can_try_locks() const { return x_.options().lock_wait.has_value(); }

bool LockSet::shares_absent_keys(Locking locking) const {
  if (!locking.shares_absent_keys || locking.absent_keys || !x_.locks_ranges()) return false;
  return x_.cluster().catalog()->feature_level >= wire::kLevelWithSharedAbsence;
}

Failure LockSet::collect_locks(const client::Table& table, std::span<const Bytes> keys, Locking locking) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  if (Failure f = x_.client().execute()) return f;  // what the owner of a followed transaction has collected
  const wire::Op op = locking.lock == client::Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive;
  const std::uint8_t flags = x_.client().flags_of_lock(locking.wait);
  for (const Bytes key : keys) {
    if (Failure f = x_.client().add(op, table, key, {}, flags)) return f;
  }
  return {};
}

Failure LockSet::lock(const client::Table& table, std::span<const Bytes> keys, Locking locking,
                      const std::function<void(std::size_t, Bytes)>& each) {
  if (x_.read_view().has_snapshot()) return {Error::read_only_snapshot, {}};  // even without keys
  std::vector<Key> all;
  all.reserve(keys.size());
  for (const Bytes key : keys) all.push_back({&table, key, locking.lock});
  return lock(all, locking, [&](std::size_t i, Bytes image) { image.empty() ? void() : each(i, image); });
}

Failure LockSet::lock(std::span<const Key> keys, Locking locking, const std::function<void(std::size_t, Bytes)>& each) {
  constexpr std::size_t kKeysMax = 4096;
  const bool are_short = expects_short_rows(keys, locking);
  const auto bytes_of_row = [&](const Key& key) -> std::size_t {
    if (locking.row_bytes != 0) return locking.row_bytes;
    const std::size_t longest = key.table->shape().image_bytes_max();
    return are_short ? std::min(longest, wire::kShortRowBytes) : longest;
  };
  for (std::size_t first = 0, last = 0; first < keys.size(); first = last) {
    for (std::size_t bytes = 0; last < keys.size() && last - first < kKeysMax && bytes < limits::kReadBytesMax; last++)
      bytes += bytes_of_row(keys[last]);
    const auto take = [&](std::size_t i, Bytes image) { each(first + i, image); };
    if (Failure f = lock_together(keys.subspan(first, last - first), locking, take)) return f;
  }
  return {};
}

// The first operation names the anchor. An index may be dropped at any moment, so that has to be its table.
Failure LockSet::name_anchor(const Key& first) {
  if (first.table->definition().owner == 0 || x_.client().id().number != 0) return {};
  const auto catalog = x_.cluster().catalog();
  const meta::Table* owner = catalog->table(first.table->definition().owner);
  const auto table = owner != nullptr ? x_.cluster().known_table(owner->name) : Error::no_such_table;
  if (!table) return table.failure();
  return x_.client().add(wire::Op::read, *table,
                         client::key_beside(*table, first.table->definition(), first.table->shape().hash(first.bytes)));
}

bool LockSet::expects_short_rows(std::span<const Key> keys, Locking locking) const {
  if (keys.size() <= wire::kLongRowsTogether || locking.row_bytes > wire::kShortRowBytes) return false;
  const auto may_be_long = [](const Key& key) { return key.table->shape().image_bytes_max() > wire::kShortRowBytes; };
  return std::ranges::any_of(keys, may_be_long);
}

Failure LockSet::request_locks(std::span<const Key> keys, std::uint8_t flags, const EachResult& each) {
  const std::size_t earlier = x_.client().collected();
  for (const Key& key : keys) {
    const wire::Op op = key.lock == client::Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive;
    if (Failure f = x_.client().add(op, *key.table, key.bytes, {}, flags)) return f;
  }
  std::size_t results = 0;
  return x_.client().execute([&](Error e, Bytes image) {
    if (const std::size_t place = results++ - earlier; place < keys.size()) each(place, e, image);
  });
}

// The first request takes all locks, in their order. A second one fetches the rows that it has withheld.
Failure LockSet::request_short_rows_first(std::span<const Key> keys, std::uint8_t flags, const EachResult& each) {
  std::map<std::size_t, std::pair<Error, std::string>> delayed;  // the results from the first withheld row on
  std::vector<Key> withheld;
  std::vector<std::size_t> places;
  const auto take_short = [&](std::size_t place, Error e, Bytes image) {
    if (wire::is_withheld(e, image)) {
      withheld.push_back(keys[place]);
      places.push_back(place);
    } else if (withheld.empty()) {
      each(place, e, image);
    } else {
      delayed[place] = {e, std::string(image)};
    }
  };
  if (Failure f = request_locks(keys, flags | wire::kShortRow, take_short)) return f;
  if (withheld.empty()) return {};
  const auto take_long = [&](std::size_t i, Error e, Bytes image) { delayed[places[i]] = {e, std::string(image)}; };
  if (Failure f = request_locks(withheld, flags, take_long)) return f;
  if (Failure f = unlock(withheld)) return f;  // they are locked twice
  for (const auto& [place, result] : delayed) each(place, result.first, result.second);
  return {};
}

// Deferred writes change no other row, so they travel along.
Failure LockSet::lock_together(std::span<const Key> keys, Locking locking,
                               const std::function<void(std::size_t, Bytes)>& each) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  if (Failure f = x_.writes().has_deferred() ? x_.client().await() : x_.client().execute()) return f;
  if (Failure f = name_anchor(keys.front())) return f;

  const bool shares_absent = shares_absent_keys(locking);
  std::uint8_t flags = x_.client().flags_of_lock(locking.wait);
  if (locking.absent_keys) flags |= wire::kAbsent;
  if (shares_absent) flags |= wire::kSharedIfAbsent;
  bool refused = false;
  std::vector<Key> behind_refusal;  // the owner may go on to wait for the refused key, and must not hold these then
  // INSERT IGNORE relies on the duplicates and parents that its probe shares, and no cursor reads them.
  const bool checks_shared =
      locking.absent_keys && locking.wait == client::Wait::wait && x_.read_view().conflicts() != nullptr;
  std::vector<std::pair<Key, std::string>> shared;
  const auto take = [&](std::size_t i, Error e, Bytes image) {
    if (e == Error::lock_timeout && locking.wait == client::Wait::refuse) refused = true;
    if (e != Error::ok && e != Error::no_such_row) return;
    locking.lock = shares_absent && e == Error::no_such_row ? client::Lock::shared : keys[i].lock;
    if (refused) {
      if (e == Error::ok || (flags & wire::kAbsent) != 0)
        behind_refusal.push_back({keys[i].table, keys[i].bytes, locking.lock});
      return;
    }
    note_lock(*keys[i].table, keys[i].bytes, image, locking);
    if (checks_shared && keys[i].lock == client::Lock::shared) shared.emplace_back(keys[i], image);
    each(i, image);
  };
  Failure failure = expects_short_rows(keys, locking) ? request_short_rows_first(keys, flags, std::ref(take))
                                                      : request_locks(keys, flags, std::ref(take));
  for (const auto& [key, image] : shared) {
    if (!failure) failure = x_.read_view().check_locked(*key.table, key.bytes, image);
  }
  const client::Table& probed = *keys.front().table;  // its own keys precede those of its parents
  if (failure.error == kSnapshotConflict && probed.definition().owner == 0) return snapshot_conflict(probed);
  if (failure || !refused) return failure;
  if (Failure f = unlock(behind_refusal)) return f;
  return {Error::row_locked, {}};
}

Result<std::shared_ptr<LockSet::LockedRows>> LockSet::lock_ahead(const client::Table& table,
                                                                 std::span<const Bytes> keys, Locking locking) {
  Failure f = collect_locks(table, keys, locking);
  const auto rows = std::make_shared<LockedRows>(LockedRows{locking, keys.size(), 0, {}, x_.client().id()});
  if (!f)
    f = x_.client().send_ahead([rows](Error e, Bytes image) {
      rows->images.bytes32(e == Error::ok ? image : Bytes());
      rows->answered += e == Error::ok || e == Error::no_such_row ? 1 : 0;
    });
  if (f) return f;
  return rows;
}

Result<bool> LockSet::await_locks(const LockedRows& rows) {
  if (!x_.open() || x_.client().id() != rows.txn) return false;
  if (Failure f = x_.client().await()) return f;
  return rows.answered == rows.asked;
}

Result<LockSet::RowsOfRange> LockSet::lock_range(const client::Table& table,
                                                 const std::optional<client::RangeOptions>& range, Locking locking) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  RowsOfRange rows;
  const Result<std::uint64_t> checksum = x_.client().lock_range(table, range, locking.lock, locking.wait, &rows);
  if (!checksum) return checksum.failure();
  if (has_buffer()) report(table, {{}, locking.lock, {}, range, *checksum});
  return rows;
}

Result<LockSet::RowsOfRange> LockSet::try_lock_rows(const client::Table& table, const client::RangeOptions& range,
                                                    Locking locking, const std::function<bool(Bytes)>& is_wanted) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  Result<RowsOfRange> locked = x_.client().try_lock_rows(table, range, locking.lock);
  if (!locked) return locked;
  RowsOfRange& rows = *locked;
  if (!rows) return locked;
  std::deque<std::string> keys;
  std::vector<Key> unwanted;
  store::KeyBuffer buffer;
  std::erase_if(*rows, [&](const std::string& image) {
    const Bytes key = table.shape().key_of(image, buffer);
    if (is_wanted(image)) return note_lock(table, key, image, locking), false;
    unwanted.push_back({&table, keys.emplace_back(key), locking.lock});
    return true;
  });
  if (Failure f = unlock(unwanted)) return f;
  return locked;
}

Result<LockSet::Checksums> LockSet::try_lock_ranges(const client::Table& table,
                                                    std::span<const client::RangeOptions> ranges, client::Lock lock) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  Result<Checksums> checksums = x_.client().lock_ranges_until_conflict(table, ranges, lock);
  if (!checksums || !has_buffer()) return checksums;
  for (std::size_t i = 0; i < ranges.size(); i++) {
    if (const std::optional<std::uint64_t>& sum = (*checksums)[i]) report(table, {{}, lock, {}, ranges[i], *sum});
  }
  return checksums;
}

bool LockSet::awaits_writers(Locking locking) const {
  if (!locking.awaits_writers || locking.lock == client::Lock::none || locking.wait == client::Wait::skip) return false;
  return !x_.locks_ranges() && x_.options().lock_wait;
}

Failure LockSet::await_writers(const client::Table& table, const std::optional<client::RangeOptions>& range,
                               client::Wait wait) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  return x_.client().await_writers(table, range, wait);
}

Result<std::size_t> LockSet::count_ranges_without_writers(const client::Table& table,
                                                          std::span<const client::RangeOptions> ranges) {
  x_.begin();
  if (Failure f = flush_for_locks()) return f;
  return x_.client().count_ranges_without_writers(table, ranges);
}

void LockSet::hold(const client::Table& table, Bytes key, client::Lock lock, Bytes image) {
  if (x_.writes().own(table.id(), key) != nullptr) return;
  if (table.definition().owner != 0) changes_when_held_ = x_.writes().position().changes;
  held_.add(table, key, lock, image);
}

void LockSet::note_lock(const client::Table& table, Bytes key, Bytes image, Locking locking) {
  if (image.empty() && !locking.absent_keys && (!x_.locks_ranges() || locking.wait == client::Wait::skip)) return;
  if (SnapshotConflicts* conflicts = x_.read_view().conflicts()) conflicts->note_lock(table, key);
  if (locking.recalls) hold(table, key, locking.lock, image);
  if (locking.provisional && provisional_ != nullptr) provisional_->add(table, key, table, key, locking.lock);
  if (has_buffer() && x_.writes().own(table.id(), key) == nullptr)
    report(table, {{}, locking.lock, std::string(key), {}, block_hash(image)});
}

void LockSet::report(const client::Table& table, TakenLock taken) {
  if (reported_table_ == nullptr || &reported_table_->definition() != &table.definition())
    reported_table_ = std::make_shared<client::Table>(table);
  taken.table = reported_table_;
  buffer_->log_lock(std::move(taken));
}

Failure LockSet::lock_again(const TakenLock& taken) {
  x_.begin();
  Result<std::uint64_t> checksum = std::uint64_t{0};
  if (taken.key.empty()) {
    checksum = x_.client().lock_range(*taken.table, taken.range, taken.lock, client::Wait::wait);
  } else {
    const Key key{taken.table.get(), taken.key, taken.lock};
    const Locking locking{.absent_keys = taken.checksum == block_hash("")};
    if (Failure f = lock({&key, 1}, locking, [&](std::size_t, Bytes image) { checksum = block_hash(image); })) return f;
  }
  return checksum && *checksum != taken.checksum ? Failure{Error::verify_failed, {}} : checksum.failure();
}

void LockSet::rely_on_absence(const client::Table& table, Bytes key) {
  absent_.emplace(table.id(), table.shape().identity(key));
}

bool LockSet::relies_on_absence(const client::Table& table, Bytes key) const {
  return !absent_.empty() && absent_.contains({table.id(), table.shape().identity(key)});
}

// ---- unlocking

// Deferred writes travel ahead in the same request, so their rows stay locked.
Failure LockSet::unlock(std::span<const Key> keys) {
  constexpr std::size_t kUnlockedTogether = 4096;
  if (keys.empty()) return {};
  NDB_CHECK(x_.active());
  x_.read_view().note_unlock();
  std::size_t added = 0;
  for (const Key& key : keys) {
    held_.forget(*key.table, key.bytes);
    const wire::Op op = key.lock == client::Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive;
    if (Failure f = x_.client().add(op, *key.table, key.bytes, {}, wire::kUnlock)) return f;
    if (++added % kUnlockedTogether != 0) continue;
    if (Failure f = x_.client().execute()) return f;
  }
  return x_.client().execute();
}

void LockSet::track_provisional_locks() {
  provisional_.reset();
  if (!x_.locks_ranges()) provisional_ = std::make_unique<ProvisionalLocks>();
}

Failure LockSet::unlock_unused_rows() {
  const std::unique_ptr<ProvisionalLocks> locks = std::move(provisional_);
  if (locks == nullptr || !x_.open()) return {};
  std::vector<Key> keys;
  for (const ProvisionalLocks::Grant* grant : locks->unused()) {
    if (x_.writes().own(grant->table->id(), grant->key) == nullptr)
      keys.push_back({grant->table, grant->key, grant->lock});
  }
  const Failure failure = unlock(keys);
  return x_.open() ? Failure{} : failure;  // a lock that stays does not fail the statement
}

// ---- for the transaction

void LockSet::undo_to(std::size_t changes) {
  if (changes < changes_when_held_) held_.clear();
}

void LockSet::end() {
  held_.clear();
  changes_when_held_ = 0;
  absent_.clear();
}

}  // namespace ndb::handler
