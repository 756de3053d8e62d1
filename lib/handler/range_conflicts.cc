#include "handler/range_conflicts.h"

#include "handler/row_hash.h"

namespace ndb::handler {

Failure RangeConflicts::open(const client::ScanOptions& locked) {
  const std::optional<client::RangeOptions>& range = locked.range;
  NDB_CHECK(range.has_value() == (order_ != nullptr));
  if (Failure failure = start(then_, x_.read_view().committed(), {.range = range})) return failure;
  const client::ScanOptions newest{.range = range, .uses_directory = locked.uses_directory};
  if (Failure failure = start(now_, x_.read_view().newest(), newest)) return failure;
  if (range) {
    const meta::Table& definition = table_.definition();
    descends_ = range->descending;
    is_primary_ = std::ranges::equal(definition.ordered_index(range->index)->parts, definition.primary_key, {},
                                     &meta::OrderedIndex::Part::column);
    return {};
  }
  const Result<std::uint64_t> old_sum = sum_of_rest(then_);
  if (!old_sum) return old_sum.failure();
  const Result<std::uint64_t> new_sum = sum_of_rest(now_);
  if (new_sum) difference_ = *new_sum - *old_sum;
  return new_sum.failure();
}

Failure RangeConflicts::start(Side& side, const CommittedRows& rows, client::ScanOptions options) {
  options.allows_moved_rows = true;
  Result<client::Scan> scan = rows.scan(table_, options);
  if (!scan) return scan.failure();
  side.scan = std::move(*scan);
  return advance(side);
}

Failure RangeConflicts::advance(Side& side) {
  if (x_.interrupted()) return {Error::cancelled, "interrupted"};
  const Result<bool> has_row = side.scan.next(&side.image);
  if (!has_row) return has_row.failure();
  side.at_end = !*has_row;
  store::SortBuffer buffer;
  if (*has_row && order_ != nullptr) side.place = order_->sort_key(side.image, buffer);
  return {};
}

Result<std::uint64_t> RangeConflicts::sum_of_rest(Side& side) {
  std::uint64_t sum = 0;
  while (!side.at_end) {
    if (!is_own(side.image)) sum += hash_of_values(table_.shape(), side.image);
    if (Failure failure = advance(side)) return failure;
  }
  return sum;
}

bool RangeConflicts::is_own(Bytes image) const {
  store::KeyBuffer buffer;
  return x_.writes().own(table_.id(), table_.shape().key_of(image, buffer)) != nullptr;
}

// For a row that exists now, and differs from the snapshot's. A lock that it gets ends with the conflict.
Failure RangeConflicts::check_changed(Bytes image) {
  if (is_own(image)) return {};
  if (locking_.wait != client::Wait::skip) return snapshot_conflict(table_);
  store::KeyBuffer buffer;
  const LockSet::Key key{&table_, table_.shape().key_of(image, buffer), locking_.lock};
  bool is_free = false;
  const auto note = [&](std::size_t, Bytes locked) { is_free = !locked.empty(); };
  if (Failure failure = x_.locks().lock({&key, 1}, locking_, note)) return failure;
  return is_free ? snapshot_conflict(table_) : Failure{};
}

Failure RangeConflicts::compare_through(std::optional<Bytes> place) {
  while (!then_.at_end || !now_.at_end) {
    const bool has_left = now_.at_end || (!then_.at_end && precedes(then_.place, now_.place));
    Side& first = has_left ? then_ : now_;
    if (place && precedes(*place, first.place)) break;
    const bool has_stayed = !has_left && !then_.at_end && then_.place == now_.place;
    if (has_left) {
      if (is_primary_ && !is_own(then_.image)) return snapshot_conflict(table_);
    } else if (!has_stayed || !has_same_values(table_.shape(), then_.image, now_.image)) {
      if (Failure failure = check_changed(now_.image)) return failure;
    }
    if (Failure failure = has_stayed ? advance(then_) : Failure{}) return failure;
    if (Failure failure = advance(first)) return failure;
  }
  return {};
}

// Reads a table without an order again, to find the rows that have changed. What remains of the difference are deletes.
Failure RangeConflicts::discount_skipped_rows() {
  if (Failure failure = start(now_, x_.read_view().newest(), {})) return failure;
  const store::RowShape& shape = table_.shape();
  store::KeyBuffer buffer;
  while (!now_.at_end && difference_ != 0) {
    std::vector<std::string> keys;
    std::vector<std::string> images;
    while (!now_.at_end && keys.size() < kLockedTogether) {
      keys.emplace_back(shape.key_of(images.emplace_back(now_.image), buffer));
      if (Failure failure = advance(now_)) return failure;
    }
    const Result<std::vector<std::string>> old_images = x_.read_view().committed().read_keys(table_, keys);
    if (!old_images) return old_images.failure();
    for (std::size_t i = 0; i < keys.size(); i++) {
      const Bytes old_image = (*old_images)[i];
      if (is_own(images[i]) || has_same_values(shape, old_image, images[i])) continue;
      if (Failure failure = check_changed(images[i])) return failure;
      difference_ -= hash_of_values(shape, images[i]) - (old_image.empty() ? 0 : hash_of_values(shape, old_image));
    }
  }
  return {};
}

Failure RangeConflicts::check_through(Bytes image) {
  if (order_ != nullptr) {
    store::SortBuffer buffer;
    return compare_through(order_->sort_key(image, buffer));
  }
  if (difference_ == 0) return {};
  store::KeyBuffer buffer;
  return x_.read_view().check_locked(table_, table_.shape().key_of(image, buffer), image);
}

Failure RangeConflicts::check_rest() {
  if (order_ != nullptr) return compare_through({});
  if (difference_ != 0 && locking_.wait == client::Wait::skip) {
    if (Failure failure = discount_skipped_rows()) return failure;
  }
  return difference_ != 0 ? snapshot_conflict(table_) : Failure{};
}

}  // namespace ndb::handler
