#include "engine/tree_builder.h"

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::size_t kKeysAhead = 16;  // whose cache misses overlap
}  // namespace

void TreeBuilder::collect(const std::vector<RowRef>& rows, std::uint64_t next) {
  SortBuffer buffer;
  std::size_t bytes = 0;
  for (const RowRef row : rows) {
    if (is_void(row)) {  // the run may have an earlier row of this slot
      side_list_[row] = true;
      continue;
    }
    const Bytes key = tree_.key_of(row, buffer);
    bytes += key.size();
    if (run_.add(key, row)) continue;
    side_list_[row] = has_overflowed_ = true;
    stage_ = Stage::sorting;
  }
  work::add(bytes / 32);
  cursor_ = next;
  if (next == kScanEnd) stage_ = Stage::sorting;
}

TreeBuilder::State TreeBuilder::work(std::uint64_t until_units) {
  if (stage_ == Stage::collecting) return State::collecting;
  if (stage_ == Stage::sorting) {
    if (!run_.sort_some(until_units)) return State::working;
    stage_ = Stage::merging;
    appends_ = tree_.rows() == 0;
    if (!appends_) NDB_PROBE("store.run_is_merged");
  }
  while (stage_ == Stage::merging && next_ < run_.size()) {
    if (work::meter.units >= until_units) return State::working;
    if (!(appends_ ? append_leaf() : insert_next())) return State::no_memory;
  }
  stage_ = std::max(stage_, Stage::catching_up);
  while (!side_list_.empty()) {
    if (work::meter.units >= until_units) return State::working;
    if (!catch_up()) return State::no_memory;
  }
  if (cursor_ != kScanEnd || (appends_ && !has_overflowed_)) return State::done;
  stage_ = Stage::packing;
  while (work::meter.units < until_units) {
    if (!tree_.pack_some(&packed_)) return State::done;
  }
  return State::working;
}

bool TreeBuilder::append_leaf() {
  batch_.clear();
  std::size_t end = next_;
  for (; end < run_.size() && end < next_ + Leaf::most(0); end++) {
    run_.prefetch(end + kKeysAhead);
    if (const KeyedRow r = run_[end]; !is_void(r.row)) batch_.push_back(r);
  }
  work::add(1 + (end - next_) / (side_list_.empty() ? 4 : 1));
  const std::size_t taken = batch_.empty() ? 0 : tree_.append(batch_, merged_);
  if (taken == 0 && !batch_.empty()) return false;
  while (taken < batch_.size() && run_[end - 1].key.data() != batch_[taken - 1].key.data()) end--;
  next_ = end;
  merged_ = run_[end - 1].key;
  return true;
}

bool TreeBuilder::insert_next() {
  run_.prefetch(next_ + kKeysAhead);
  const KeyedRow r = run_[next_++];
  merged_ = r.key;
  work::add(1);
  return is_void(r.row) || tree_.insert(r.key, r.row);
}

bool TreeBuilder::catch_up() {
  const auto [row, is_missing] = *side_list_.begin();
  side_list_.erase(side_list_.begin());
  work::add(1);
  SortBuffer buffer;
  return !is_missing || tree_.insert(tree_.key_of(row, buffer), row);
}

bool TreeBuilder::insert(Bytes key, RowRef row) {
  if (has_merged(key)) return tree_.insert(key, row);
  NDB_PROBE("store.row_joins_side_list");
  side_list_[row] = true;
  return true;
}

void TreeBuilder::erase(Bytes key, RowRef row) {
  const auto listed = side_list_.find(row);
  const bool is_missing = listed != side_list_.end() && listed->second;
  if (!is_missing && has_merged(key)) return tree_.erase(key, row);
  side_list_[row] = false;
}

}  // namespace ndb::store
