// The scans of a RowSource that lock their range, or all its rows, before they return the first one.
#include "handler/directory_locks.h"
#include "handler/row_source.h"

namespace ndb::handler {

Failure RowSource::scan_next_piece() {
  if (Failure f = check_end_of_range()) return f;
  LockSet::RowsOfRange rows;
  const Result<client::ScanOptions> piece = pieces_ ? pieces_->lock_next(locking_, &rows) : Error::internal;
  if (!piece) return piece.failure();
  if (rows) {
    std::erase_if(*rows, [&](const std::string& image) { return !matches(image); });
    take_locked(*rows);
  } else {
    auto s = committed_.scan(table_, *piece);
    if (!s) return s.failure();
    scan_.emplace(std::move(*s));
    scan_over_ = false;
  }
  return compare_with_snapshot(*piece);
}

// For a scan whose owner may stop before it reaches them. One without an order has no row that it must reach.
Result<bool> RowSource::may_meet_writers(const std::optional<client::RangeOptions>& range) {
  if (locking_.to_end || !sorted_ || !range || !x_.locks().awaits_writers(locking_)) return false;
  const Result<std::size_t> unwritten = x_.locks().count_ranges_without_writers(table_, {&*range, 1});
  if (!unwritten) return unwritten.failure();
  return *unwritten == 0;
}

// False: it has locked nothing.
Result<bool> RowSource::lock_while_reading() {
  if (!options_.range) return false;
  const Locking locking{.lock = locking_.lock, .provisional = locking_.provisional};
  const IsWanted is_wanted = [&](Bytes image) { return matches(image); };
  Result<LockSet::RowsOfRange> locked = LockSet::RowsOfRange();
  if (may_use_directory_) locked = lock_value(x_, table_, options_.range, locking, is_wanted);
  if (locked && !*locked) locked = x_.locks().try_lock_rows(table_, *options_.range, locking, is_wanted);
  if (!locked) return locked.failure();
  const LockSet::RowsOfRange& rows = *locked;
  if (!rows) return false;
  store::KeyBuffer buffer;
  for (const std::string& image : *rows)
    locked_first_.insert(table_.shape().identity(table_.shape().key_of(image, buffer)));
  piece_ = locked_ = granted_ = 0;
  take_locked(*rows);
  open_own_rows();
  return true;
}

// They take the place of a scan.
void RowSource::take_locked(const std::vector<std::string>& images) {
  std::vector<std::pair<std::string, Bytes>> rows;
  rows.reserve(images.size());
  store::SortBuffer buffer;
  for (const std::string& image : images) rows.emplace_back(order_->sort_key(image, buffer), image);
  std::ranges::sort(rows);
  if (options_.range && options_.range->descending) std::ranges::reverse(rows);
  Queue queue;
  for (const auto& [sort_key, image] : rows) queue.push(image);
  with_lock_ = std::move(queue);
  scan_.reset();
  scan_over_ = false;
}

Result<bool> RowSource::next_committed(Bytes* image) {
  if (!with_lock_) return scan_ ? scan_->next(image) : Error::internal;
  if (with_lock_->empty()) return false;
  *image = with_lock_->pop();
  return true;
}

// A transaction that this scan waits for may add rows to it. So it waits for all first, and then reads again.
Failure RowSource::lock_all_first() {
  RowSource first(
      x_, table_,
      {.lock = locking_.lock, .batch = kLockedTogether, .reads_all = true, .provisional = locking_.provisional});
  store::KeyBuffer buffer;
  Failure f = first.scan(options_);
  for (; !f && !first.at_end(); f = first.next())
    locked_first_.insert(table_.shape().identity(table_.shape().key_of(first.image(), buffer)));
  return f;
}

bool RowSource::has_locked(std::span<const Bytes> keys) const {
  return !locked_first_.empty() &&
         std::ranges::all_of(keys, [&](Bytes key) { return locked_first_.contains(table_.shape().identity(key)); });
}

}  // namespace ndb::handler
