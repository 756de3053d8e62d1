// How a scan of a RowSource sees the rows that its transaction has changed.
#include <algorithm>

#include "handler/row_source.h"
#include "meta/features.h"

namespace ndb::handler {

// The transaction may have changed the row since it was scanned, or have undone its change. False: the row is gone.
Result<bool> RowSource::bring_up_to_date() {
  store::KeyBuffer buffer;
  const Bytes key = table_.shape().key_of(image_, buffer);
  const auto* mine = x_.writes().own(table_.id(), key);
  if (mine == nullptr && !own_keys_.contains(table_.shape(), key)) return true;
  Result<bool> exists = mine != nullptr ? mine->has_value() : committed_.read(table_, key, &one_);
  if (mine != nullptr && *exists) one_ = **mine;
  image_ = one_;
  return exists;
}

void RowSource::open_own_rows() {
  own_ = {};
  own_keys_ = {};
  OwnRows* changed = x_.writes().changed(table_.id());
  if (changed == nullptr) return;
  own_keys_ = changed->keys();
  const client::RangeOptions range = options_.range.value_or(client::RangeOptions{});
  own_ = changed->scan(order_, {range.first, range.behind_first}, {range.last, range.behind_last},
                       sorted_ && range.descending);
  own_batch_ = range.wanted != 0 ? range.wanted : kOwnRowsTogether;
}

// Adds a row from the data nodes to scanned_, unless the transaction has changed it. Own rows may have to go first.
void RowSource::take_committed(Bytes image) {
  NDB_CHECK(!merge_);
  store::KeyBuffer key;
  const bool is_shadowed = own_keys_.contains(table_.shape(), table_.shape().key_of(image, key));
  if (!is_shadowed) shadowed_.reset();
  if (shadowed_ && shadowed_->lock() != locking_.lock) shadowed_.reset();
  if (shadowed_) shadowed_->extend(*order_, image);
  if (sorted_ && !own_.at_end()) {
    store::SortBuffer buffer;
    const Bytes sort_key = order_->sort_key(image, buffer);
    if (has_own_until(sort_key)) merge_.emplace().until = sort_key;
  }
  if (is_shadowed) return;
  if (merge_) {
    merge_->committed = image;
  } else {
    scanned_.push(image);
  }
}

bool RowSource::has_own_until(Bytes sort_key) const {
  if (own_.at_end()) return false;
  if (sort_key.empty()) return true;
  return options_.range->descending ? own_.sort_key() >= sort_key : own_.sort_key() <= sort_key;
}

// Adds the own rows that are due to scanned_. False: more are due, but the owner may have enough.
bool RowSource::merge_own_rows() {
  if (!merge_) return true;
  if (locks_rows()) own_batch_ = std::max(own_batch_, next_lock_batch());
  for (std::size_t rows = 0; has_own_until(merge_->until); rows++) {
    if (rows == own_batch_) {
      own_batch_ *= 2;
      return false;
    }
    const OwnRows::Row& row = own_.row();
    if (row && matches(*row)) scanned_.push(*row);
    own_.next();
  }
  if (!merge_->committed.empty()) scanned_.push(merge_->committed);
  merge_.reset();
  return true;
}

// Whether the scan meets the changed rows as they will stay committed, and not as they were before they were locked.
bool RowSource::sees_own_rows_as_locked() const {
  if (x_.writes().has_collected()) return false;
  return reads_newest() || !x_.read_view().has_written_since_moment();
}

// The options for the data nodes.
Result<client::ScanOptions> RowSource::skip_shadowed_prefix(bool is_stable) {
  client::ScanOptions rest = options_;
  OwnRows* changed = x_.writes().changed(table_.id());
  if (changed == nullptr || !rest.range) return rest;
  if (!is_stable && !sees_own_rows_as_locked()) return rest;
  ShadowedPrefix& prefix = shadowed_.emplace(*changed, options_, locking_.lock, is_stable);
  if (Failure failure = prefix.skip(committed_, table_, &rest)) return failure;
  return rest;
}

}  // namespace ndb::handler
