#include "handler/directory_locks.h"

#include "base/probe.h"
#include "client/any_key.h"
#include "meta/directory_table.h"

namespace ndb::handler {
namespace {

bool names_all_columns(const store::SortOrder& order, Bytes place) {
  const std::vector<Bytes> values = order.shared_values(place, place);
  return values.size() == order.columns() && values.back().end() == place.end();
}

class DirectoryLocks {
 public:
  DirectoryLocks(Transaction& x, const client::Table& table, const store::SortOrder& order, client::Table directory,
                 std::span<const std::string> values, Locking locking)
      : x_(x), table_(table), order_(order), directory_(std::move(directory)), values_(values), locking_(locking) {}

  Result<std::vector<LockedValue>> lock(const IsWanted& is_wanted);

 private:
  struct Row {
    std::size_t value;  // its place in values_
    std::string key;
    std::optional<std::string> image{};  // once it is locked; empty: it is gone
  };
  struct Entries {
    std::uint64_t checksum = 0;
    bool has_own_rows = false;
    bool is_locked = true;  // so far
  };

  bool make_ranges();
  Failure name_anchor();
  Result<bool> read_entries();
  Failure lock_rows(client::Wait wait);
  Failure lock_gaps();
  Result<bool> wait_in_directory();
  void give_up_from(std::size_t value);
  Result<std::vector<LockedValue>> keep_locked_values(const IsWanted& is_wanted);

  Transaction& x_;
  const client::Table& table_;
  const store::SortOrder& order_;
  const client::Table directory_;
  const std::span<const std::string> values_;
  const Locking locking_;
  std::vector<client::RangeOptions> ranges_;  // in the directory, for each value
  std::vector<Entries> entries_;              // the same
  std::vector<Row> rows_;
};

bool DirectoryLocks::make_ranges() {
  for (const std::string& value : values_) {
    const std::string key = client::directory_key(order_, value, value);
    if (key.empty() || !names_all_columns(order_, value) || order_.home(value, value)) return false;
    ranges_.push_back({directory_.orders().front()->id(), key, key});
  }
  return true;
}

// The first operation names the anchor. A directory may be dropped at any moment, so that has to be its table.
Failure DirectoryLocks::name_anchor() {
  if (x_.client().id().number != 0) return {};
  const std::uint64_t hash = key_hash(Bytes(ranges_.front().first).substr(0, meta::kValueHashBytes));
  return x_.client().add(wire::Op::read, table_, client::key_beside(table_, directory_.definition(), hash));
}

// False: a value has too many, or the directory does not answer.
Result<bool> DirectoryLocks::read_entries() {
  std::vector<std::string> keys;
  for (const client::RangeOptions& range : ranges_) keys.push_back(range.first);
  const auto found = client::Lookups(x_.cluster(), directory_, {client::Access::ordered}).find(keys);
  if (!found) return found.failure();
  rows_.clear();
  entries_.assign(keys.size(), {});
  for (std::size_t value = 0; value < keys.size(); value++) {
    if (!(*found)[value]) return false;
    for (Reader r(*(*found)[value]); r.left() > 0;) {
      const Bytes entry = r.bytes32();
      if (!directory_.shape().valid_image(entry)) return false;
      std::string key = client::owner_key_in(directory_.shape(), entry, table_.shape());
      if (key.empty()) return false;
      entries_[value].checksum += block_hash(entry);
      if (x_.writes().own(table_.id(), key) != nullptr) {
        entries_[value].has_own_rows = true;
      } else {
        rows_.push_back({value, std::move(key)});
      }
    }
  }
  return true;
}

// The caller will wait for that value, and must not hold the later ones then.
void DirectoryLocks::give_up_from(std::size_t value) {
  for (Entries& entries : std::span(entries_).subspan(value)) entries.is_locked = false;
}

Failure DirectoryLocks::lock_rows(client::Wait wait) {
  std::vector<LockSet::Key> keys;
  for (const Row& row : rows_) keys.push_back({&table_, row.key, locking_.lock});
  const Locking locking{locking_.lock, wait};
  Failure failure = x_.locks().lock(keys, locking, [&](std::size_t i, Bytes image) { rows_[i].image = image; });
  if (failure && failure.error != Error::row_locked) return failure;
  store::SortBuffer buffer;
  const auto missed = std::ranges::find_if(rows_, [&](const Row& row) {
    if (!row.image || row.image->empty()) return true;
    return order_.beginning(*row.image, order_.columns(), buffer) != values_[row.value];
  });
  if (missed != rows_.end()) give_up_from(missed->value);
  return {};
}

Failure DirectoryLocks::lock_gaps() {
  const auto values = static_cast<std::size_t>(std::ranges::count(entries_, true, &Entries::is_locked));
  if (values == 0) return {};
  if (Failure f = name_anchor()) return f;
  const auto checksums = x_.locks().try_lock_ranges(directory_, std::span(ranges_).first(values), locking_.lock);
  if (!checksums) return checksums.failure();
  for (std::size_t value = 0; value < values; value++)
    entries_[value].is_locked = (*checksums)[value] == entries_[value].checksum;
  return {};
}

// All who want one value have to queue in one place, and if it has no row, only the directory can be that. So a waiter
// gives its rows up, lets the holder of a row finish, and takes the range first. False: the directory
// cannot serve the value.
Result<bool> DirectoryLocks::wait_in_directory() {
  NDB_PROBE("handler.waits_in_directory");
  if (const auto released = keep_locked_values({}); !released) return released.failure();
  if (const auto held = std::ranges::find_if(rows_, [](const Row& row) { return !row.image; }); held != rows_.end()) {
    rows_ = {Row(*held)};
    if (Failure f = lock_rows(client::Wait::wait)) return f;
    if (const auto released = keep_locked_values({}); !released) return released.failure();
  }
  if (!x_.cluster().directory(table_, order_.id())) return false;
  if (Failure f = name_anchor()) return f;
  if (Failure f = x_.locks().lock_range(directory_, ranges_.front(), {locking_.lock}).failure()) return f;
  Result<bool> has_entries = read_entries();
  if (!has_entries || !*has_entries) return has_entries;
  if (Failure f = lock_rows(client::Wait::wait)) return f;
  return true;
}

Result<std::vector<LockedValue>> DirectoryLocks::keep_locked_values(const IsWanted& is_wanted) {
  std::vector<LockedValue> locked(values_.size());
  for (std::size_t value = 0; value < entries_.size(); value++) {
    if (entries_[value].is_locked) locked[value] = {std::vector<std::string>(), entries_[value].has_own_rows};
  }
  ProvisionalLocks* provisional = locking_.provisional ? x_.locks().provisional_locks() : nullptr;
  std::vector<LockSet::Key> unwanted;
  for (Row& row : rows_) {
    if (!row.image || (row.image->empty() && !x_.locks_ranges())) continue;
    LockSet::RowsOfRange& rows = locked[row.value].rows;
    if (rows && (!is_wanted || is_wanted(*row.image))) {
      if (provisional != nullptr) provisional->add(table_, row.key, table_, row.key, locking_.lock);
      rows->push_back(std::move(*row.image));
    } else if (!rows || !x_.locks_ranges()) {
      unwanted.push_back({&table_, row.key, locking_.lock});
    }
  }
  if (Failure f = x_.locks().unlock(unwanted)) return f;
  if (locked.front().rows) NDB_PROBE("handler.locks_through_directory");
  return locked;
}

Result<std::vector<LockedValue>> DirectoryLocks::lock(const IsWanted& is_wanted) {
  if (!make_ranges()) return std::vector<LockedValue>();
  x_.begin();
  if (Failure f = x_.locks().flush_for_locks()) return f;
  if (!x_.locks_ranges()) {
    if (Failure f = name_anchor()) return f;
    const Result<std::size_t> unwritten = x_.locks().count_ranges_without_writers(directory_, ranges_);
    if (!unwritten) return unwritten.failure();
    if (*unwritten == 0) return std::vector<LockedValue>();
    ranges_.resize(*unwritten);
  }
  const bool is_patient = x_.locks_ranges() && values_.size() == 1 && locking_.wait == client::Wait::wait;
  const Result<bool> has_entries = read_entries();
  if (!has_entries) return has_entries.failure();
  if (!*has_entries) return std::vector<LockedValue>();
  if (Failure f = lock_rows(is_patient && rows_.size() == 1 ? client::Wait::wait : client::Wait::refuse)) return f;
  if (Failure f = x_.locks_ranges() ? lock_gaps() : Failure{}) return f;
  if (is_patient && !entries_.front().is_locked) {
    const Result<bool> is_served = wait_in_directory();
    if (!is_served) return is_served.failure();
    if (!*is_served) return std::vector<LockedValue>();
  }
  return keep_locked_values(is_wanted);
}

}  // namespace

Result<std::vector<LockedValue>> lock_values(Transaction& x, const client::Table& table, std::uint64_t index,
                                             std::span<const std::string> values, Locking locking,
                                             const IsWanted& is_wanted) {
  NDB_CHECK(locking.wait != client::Wait::skip);
  const std::vector<LockedValue> none;
  const bool outlives_refusal = x.reads_moments() || x.locks().can_try_locks();  // every level has a lock wait time
  if (values.empty() || !outlives_refusal || x.read_view().has_snapshot()) return none;
  client::Table directory = x.cluster().directory(table, index);
  // The checksum of a range counts moving rows twice, and a table lock does not cover the directory.
  if (!directory || !directory.definition().distribution.next.empty()) return none;
  if (has_table_lock(*x.cluster().catalog(), table.name())) return none;
  const auto order = std::ranges::find(table.orders(), index, &store::SortOrder::id);
  if (order == table.orders().end()) return none;
  return DirectoryLocks(x, table, **order, std::move(directory), values, locking).lock(is_wanted);
}

Result<LockSet::RowsOfRange> lock_value(Transaction& x, const client::Table& table,
                                        const std::optional<client::RangeOptions>& range, Locking locking,
                                        const IsWanted& is_wanted) {
  if (!range || range->first != range->last || range->behind_first || !range->behind_last)
    return LockSet::RowsOfRange();
  Result<std::vector<LockedValue>> locked = lock_values(x, table, range->index, {&range->first, 1}, locking, is_wanted);
  if (!locked) return locked.failure();
  return locked->empty() ? LockSet::RowsOfRange() : std::move(locked->front().rows);
}

}  // namespace ndb::handler
