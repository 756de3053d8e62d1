#include "handler/locked_lookups.h"

#include "client/constraints/unique_key.h"
#include "handler/directory_locks.h"
#include "store/filter.h"

namespace ndb::handler {
namespace {

using FoundRows = std::vector<client::Lookups::Rows>;

Result<FoundRows> lock_keys(Transaction& x, const client::Table& table, std::span<const std::string> keys,
                            Locking locking) {
  std::vector<LockSet::Key> wanted;
  for (const std::string& key : keys) wanted.push_back({&table, key, locking.lock});
  FoundRows found(keys.size());
  Writer row;
  Failure f = x.locks().lock(wanted, locking, [&](std::size_t i, Bytes image) {
    row.clear();
    if (!image.empty()) row.bytes32(image);
    found[i] = row.view();
  });
  if (f && f.error != Error::row_locked) return f;
  return found;
}

Result<FoundRows> lock_unique_keys(Transaction& x, const client::Table& table, std::size_t index,
                                   std::span<const std::string> keys, Locking locking) {
  const client::Table& hidden = table.unique()[index];
  Locking index_locking = locking;
  index_locking.provisional = false;  // an index row is noted with its row, below
  Result<FoundRows> found = lock_keys(x, hidden, keys, index_locking);
  if (!found) return found;
  std::vector<std::string> row_keys;
  std::vector<std::size_t> places;
  for (std::size_t place = 0; place < keys.size(); place++) {
    const client::Lookups::Rows& index_row = (*found)[place];
    if (!index_row || index_row->empty()) continue;
    Writer key;
    if (const Error e = key_in(table, index, Reader(*index_row).bytes32(), &key); e != Error::ok) return e;
    row_keys.emplace_back(key.view());
    places.push_back(place);
  }
  Result<FoundRows> rows = lock_keys(x, table, row_keys, locking);
  if (!rows) return rows;
  ProvisionalLocks* provisional = locking.provisional ? x.locks().provisional_locks() : nullptr;
  std::size_t answered = 0;
  for (; answered < places.size() && (*rows)[answered]; answered++) {
    (*found)[places[answered]] = std::move((*rows)[answered]);
    if (provisional != nullptr)
      provisional->add(table, row_keys[answered], hidden, keys[places[answered]], locking.lock);
  }
  if (answered == places.size()) return found;

  // The owner will wait for the refused row, and must not hold the later index rows then.
  const client::Lock lock_of_absent_key = x.locks().shares_absent_keys(locking) ? client::Lock::shared : locking.lock;
  std::vector<LockSet::Key> too_early;
  for (std::size_t place = places[answered]; place < keys.size(); place++) {
    const client::Lookups::Rows index_row = std::exchange((*found)[place], std::nullopt);
    if (!index_row) continue;
    const client::Lock lock = index_row->empty() ? lock_of_absent_key : locking.lock;
    if (!index_row->empty() || x.locks_ranges()) too_early.push_back({&hidden, keys[place], lock});
  }
  if (Failure f = x.locks().unlock(too_early)) return f;
  return found;
}

std::vector<client::RangeOptions> ranges_of(const client::Table& table, const client::Lookups& lookups,
                                            std::span<const std::string> keys) {
  std::vector<client::RangeOptions> ranges;
  for (const std::string& key : keys) ranges.push_back({table.orders()[lookups.access().index]->id(), key, key});
  return ranges;
}

Result<FoundRows> lock_ranges_then_read(Transaction& x, const client::Table& table, const client::Lookups& lookups,
                                        std::span<const std::string> keys, Locking locking) {
  const Result<LockSet::Checksums> locked =
      x.locks().try_lock_ranges(table, ranges_of(table, lookups, keys), locking.lock);
  if (!locked) return locked.failure();
  Result<FoundRows> found = x.read_view().newest().look_up(lookups, keys);
  if (!found) return found;
  for (std::size_t i = 0; i < found->size(); i++) {
    if (!(*locked)[i]) (*found)[i].reset();
  }
  return found;
}

Result<FoundRows> read_then_lock_rows(Transaction& x, const client::Table& table, const client::Lookups& lookups,
                                      std::span<const std::string> keys, Locking locking) {
  const Result<std::size_t> unwritten =
      x.locks().awaits_writers(locking) ? x.locks().count_ranges_without_writers(table, ranges_of(table, lookups, keys))
                                        : keys.size();
  if (!unwritten) return unwritten.failure();
  if (*unwritten == 0) return FoundRows(keys.size());
  Result<FoundRows> found = x.read_view().newest().look_up(lookups, keys.first(*unwritten));
  if (!found) return found;
  found->resize(keys.size());
  std::vector<std::string> row_keys;
  std::vector<std::pair<std::size_t, Bytes>> seen;  // the place of its key, and its image
  store::KeyBuffer buffer;
  for (std::size_t i = 0; i < found->size(); i++) {
    const client::Lookups::Rows& rows = (*found)[i];
    for (Reader r(rows ? Bytes(*rows) : Bytes()); r.left() > 0;) {
      const Bytes image = r.bytes32(), key = table.shape().key_of(image, buffer);
      if (x.writes().own(table.id(), key) != nullptr) continue;
      locking.row_bytes = std::max(locking.row_bytes, static_cast<std::uint32_t>(image.size()));
      row_keys.emplace_back(key);
      seen.emplace_back(i, image);
    }
  }
  Result<FoundRows> locked = lock_keys(x, table, row_keys, locking);
  if (!locked) return locked;
  for (std::size_t i = 0; i < seen.size(); i++) {
    client::Lookups::Rows &rows = (*found)[seen[i].first], &now = (*locked)[i];
    if (rows && (!now || Reader(*now).bytes32() != seen[i].second)) rows.reset();
  }
  return found;
}

// Empty: the index has no directory that can serve these keys.
Result<FoundRows> lock_in_directory(Transaction& x, const client::Table& table, const client::Access& access,
                                    std::span<const std::string> keys, Locking locking) {
  const Result<store::Filter> filter = store::Filter::parse(access.filter, table.shape());
  if (!filter) return FoundRows();
  const auto locked = lock_values(x, table, table.orders()[access.index]->id(), keys, locking,
                                  [&](Bytes image) { return filter->matches(image); });
  if (!locked) return locked.failure();
  FoundRows found(locked->size());
  for (std::size_t i = 0; i < found.size(); i++) {
    const LockedValue& value = (*locked)[i];
    if (!value.rows || value.lacks_own_rows) continue;  // the answer may outlast the transaction's change
    Writer rows;
    for (const std::string& image : *value.rows) rows.bytes32(image);
    found[i] = rows.view();
  }
  return found;
}

Result<FoundRows> lock_by_access(Transaction& x, const client::Table& table, const client::Lookups& lookups,
                                 std::span<const std::string> keys, Locking locking) {
  const client::Access& access = lookups.access();
  NDB_CHECK(access.columns.empty());
  NDB_CHECK(!access.uses_directory);
  if (access.way == client::Access::primary) return lock_keys(x, table, keys, locking);
  if (locking.wait == client::Wait::skip) return FoundRows(keys.size());
  locking.wait = client::Wait::refuse;
  if (access.way == client::Access::unique) return lock_unique_keys(x, table, access.index, keys, locking);
  Result<FoundRows> found = lock_in_directory(x, table, access, keys, locking);
  if (!found || !found->empty()) return found;
  return (x.locks_ranges() ? lock_ranges_then_read : read_then_lock_rows)(x, table, lookups, keys, locking);
}

std::uint64_t sum_of_images(Bytes rows) {
  std::uint64_t sum = 0;
  for (Reader r(rows); r.left() > 0;) sum += block_hash(r.bytes32());
  return sum;
}

// Keys whose rows have changed since the snapshot stay unanswered. The owner meets the conflict if it reads one.
Failure withhold_changed(Transaction& x, const client::Table& table, client::Access access,
                         std::span<const std::string> keys, FoundRows& found) {
  const bool is_filtered = !std::exchange(access.filter, {}).empty();
  const client::Lookups lookups(x.cluster(), table, access);
  access.uses_directory = true;  // a snapshot has each commit whole
  const Result<FoundRows> then = x.read_view().committed().look_up({x.cluster(), table, access}, keys);
  if (!then) return then.failure();
  const Result<FoundRows> now = is_filtered ? x.read_view().newest().look_up(lookups, keys) : found;
  if (!now) return now.failure();
  store::KeyBuffer buffer;
  for (std::size_t i = 0; i < keys.size(); i++) {
    const client::Lookups::Rows &old_rows = (*then)[i], &new_rows = (*now)[i];
    if (!old_rows || !new_rows || sum_of_images(*old_rows) != sum_of_images(*new_rows)) {
      found[i].reset();
      continue;
    }
    for (Reader r(*old_rows); r.left() > 0;) {
      const Bytes image = r.bytes32();
      x.read_view().conflicts()->note_read(table, table.shape().key_of(image, buffer), image);
    }
  }
  return {};
}

}  // namespace

Result<FoundRows> lock_and_look_up(Transaction& x, const client::Table& table, const client::Lookups& lookups,
                                   std::span<const std::string> keys, Locking locking) {
  Result<FoundRows> found = lock_by_access(x, table, lookups, keys, locking);
  if (!found || x.read_view().conflicts() == nullptr) return found;
  if (Failure failure = withhold_changed(x, table, lookups.access(), keys, *found)) return failure;
  return found;
}

}  // namespace ndb::handler
