#include "handler/range_conflicts.h"

#include "handler/row_hash.h"

namespace ndb::handler {

Failure RangeConflicts::open(const std::optional<client::RangeOptions>& range) {
  NDB_CHECK(range.has_value() == (order_ != nullptr));
  client::ScanOptions options{.range = range};
  options.uses_directory = false;
  options.allows_moved_rows = true;
  Result<client::Scan> then = x_.committed().scan(table_, options);
  if (!then) return then.failure();
  Result<client::Scan> now = x_.newest().scan(table_, options);
  if (!now) return now.failure();
  then_.scan = std::move(*then);
  now_.scan = std::move(*now);
  if (Failure failure = advance(then_)) return failure;
  if (Failure failure = advance(now_)) return failure;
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
  differs_ = *old_sum != *new_sum;
  return new_sum.failure();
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
  store::KeyBuffer buffer;
  while (!side.at_end) {
    if (x_.own(table_.id(), table_.shape().key_of(side.image, buffer)) == nullptr)
      sum += hash_of_values(table_.shape(), side.image);
    if (Failure failure = advance(side)) return failure;
  }
  return sum;
}

Failure RangeConflicts::compare_through(std::optional<Bytes> place) {
  store::KeyBuffer buffer;
  while (!then_.at_end || !now_.at_end) {
    const bool has_left = now_.at_end || (!then_.at_end && precedes(then_.place, now_.place));
    Side& first = has_left ? then_ : now_;
    if (place && precedes(*place, first.place)) break;
    const bool is_unchanged = !has_left && !then_.at_end && has_same_values(table_.shape(), then_.image, now_.image);
    if (is_unchanged) {
      if (Failure failure = advance(then_)) return failure;
    } else if (!has_left || is_primary_) {
      if (x_.own(table_.id(), table_.shape().key_of(first.image, buffer)) == nullptr) return snapshot_conflict(table_);
    }
    if (Failure failure = advance(first)) return failure;
  }
  return {};
}

Failure RangeConflicts::check_through(Bytes image) {
  if (order_ != nullptr) {
    store::SortBuffer buffer;
    return compare_through(order_->sort_key(image, buffer));
  }
  if (!differs_) return {};
  store::KeyBuffer buffer;
  return x_.check_locked(table_, table_.shape().key_of(image, buffer), image);
}

Failure RangeConflicts::check_rest() { return differs_ ? snapshot_conflict(table_) : compare_through({}); }

}  // namespace ndb::handler
