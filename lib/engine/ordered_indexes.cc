#include "engine/ordered_indexes.h"

#include <algorithm>

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::size_t kSlotsFreedAtOnce = 256;
}  // namespace

OrderedIndexes::~OrderedIndexes() {
  while (drop_some()) {
  }
}

void OrderedIndexes::define(const Orders& orders, bool build, std::vector<std::unique_ptr<Tree>>* dropped) {
  std::vector<Index> all;
  for (const auto& order : orders) {
    const auto old =
        std::find_if(all_.begin(), all_.end(), [&](const Index& i) { return i.tree->order().id() == order->id(); });
    if (old != all_.end()) {
      all.push_back(std::move(*old));
      all_.erase(old);
    } else {
      all.push_back({std::make_unique<Tree>(slab_, order), build ? 0 : kScanEnd});
    }
  }
  for (Index& i : all_) dropped->push_back(std::move(i.tree));
  all_ = std::move(all);
  swept_ = 0;  // the sweep counts trees by their places
  if (complete()) reserve(0);
  tell_trees();
}

void OrderedIndexes::set_forms(const RowForms& forms) {
  forms_ = forms;
  tell_trees();
}

void OrderedIndexes::tell_trees() {
  for (const Index& i : all_) {
    i.tree->set_forms(forms_);
    i.tree->set_stale(has_stale());
  }
}

const Tree* OrderedIndexes::find(std::uint64_t id) const {
  for (const Index& i : all_) {
    if (i.tree->order().id() == id) return i.is_complete() ? i.tree.get() : nullptr;
  }
  return nullptr;
}

bool OrderedIndexes::has(std::uint64_t id) const {
  return std::ranges::any_of(all_, [&](const Index& i) { return i.tree->order().id() == id; });
}

bool OrderedIndexes::complete() const { return std::ranges::all_of(all_, &Index::is_complete); }

// ---- rows. REQUIRES for the first three: Index::has() the row.

void OrderedIndexes::insert(Index& i, RowRef row, std::uint64_t hash) {
  SortBuffer buffer;
  const Bytes key = key_of(i, row, hash, buffer);
  if (!(i.in_tree(hash) ? i.tree->insert(key, row) : i.builder->insert(key, row))) give_up(i);
}

void OrderedIndexes::erase(Index& i, RowRef row, std::uint64_t hash) {
  SortBuffer buffer;
  const Bytes key = key_of(i, row, hash, buffer);
  i.in_tree(hash) ? i.tree->erase(key, row) : i.builder->erase(key, row);
}

void OrderedIndexes::replace(Index& i, RowRef row, RowRef to, std::uint64_t hash) {
  SortBuffer buffer;
  const Bytes key = key_of(i, row, hash, buffer);
  if (i.in_tree(hash)) return i.tree->replace(key, row, to);
  i.builder->erase(key, row);
  if (!i.builder->insert(key, to)) give_up(i);
}

void OrderedIndexes::clear(Index& i) {
  i.builder.reset();
  while (i.tree->drop_some()) {
  }
  i.built = 0;
}

void OrderedIndexes::give_up(Index& i) {
  NDB_PROBE("store.index_without_memory");
  clear(i);
  reserve(0);
}

void OrderedIndexes::enter(RowRef row, std::uint64_t hash, Set where) {
  for (std::size_t n = 0; n < all_.size(); n++) {
    if (where[n] && all_[n].has(hash)) insert(all_[n], row, hash);
  }
}

void OrderedIndexes::leave(RowRef row, std::uint64_t hash) {
  for (Index& i : all_) {
    if (i.has(hash)) erase(i, row, hash);
  }
}

OrderedIndexes::Set OrderedIndexes::change(RowRef row, Bytes image, std::uint64_t hash) {
  Set changing = 0;
  for (std::size_t n = 0; n < all_.size(); n++) {
    Index& i = all_[n];
    if (!i.has(hash) || i.tree->order().same(image_of(row), image)) continue;
    erase(i, row, hash);
    changing[n] = true;
  }
  return changing;
}

void OrderedIndexes::move(RowRef row, RowRef to, std::uint64_t hash, Set changing) {
  for (std::size_t n = 0; n < all_.size(); n++) {
    if (!changing[n] && all_[n].has(hash)) replace(all_[n], row, to, hash);
  }
}

// ---- rows in bulk

// A builder's run would outlast the sweep, and a remnant cannot be read once its row has gone.
bool OrderedIndexes::keeps_slots() const { return !all_.empty() && forms_.cold == nullptr && complete(); }

void OrderedIndexes::leave_later(RowRef row, std::uint64_t hash) {
  if (!keeps_slots()) {
    leave(row, hash);
    return slab_.free(row);
  }
  slab_.at(row)->set_removed();
  keep_stale(row);
}

void OrderedIndexes::move_later(RowRef row, RowRef to, const RowShape& shape) {
  if (!keeps_slots()) {
    if (!all_.empty()) move(row, to, shape.hash_of_image(image_of(row)), 0);
    return slab_.free(row);
  }
  slab_.at(row)->set_moved(to);
  keep_stale(row);
}

void OrderedIndexes::keep_stale(RowRef slot) {
  if (!has_stale()) {
    NDB_PROBE("store.entries_go_stale");
    stale_slots_ = std::make_unique<std::deque<RowRef>>();
    tell_trees();
  }
  stale_slots_->push_back(slot);
  slab_.count_stale(slot);
}

// The oldest ones. REQUIRES: no tree names them.
void OrderedIndexes::free_stale(std::size_t slots) {
  constexpr std::size_t kAhead = 16;
  std::deque<RowRef>& stale = *stale_slots_;
  work::add(1 + slots / 2);
  for (; slots > 0; slots--, stale.pop_front()) {
    if (stale.size() > kAhead) prefetch_line(slab_.at(stale[kAhead]));
    slab_.free_stale(stale.front());
  }
  if (!stale.empty()) return;
  stale_slots_.reset();
  tell_trees();
}

// ---- building

void OrderedIndexes::reserve(std::uint64_t bytes) {
  slab_.change_reserved(std::exchange(reserved_bytes_, bytes), bytes);
}

void OrderedIndexes::reserve_for(std::uint64_t rows) {
  const auto trees = static_cast<std::uint64_t>(std::ranges::count(all_, false, &Index::is_complete));
  reserve(trees * rows * Tree::kRowBytes);
}

void OrderedIndexes::count_postponed(std::uint64_t rows) {
  if (rows <= postponed_beyond_.value_or(UINT64_MAX) && reserved_bytes_ == 0) return;
  if (reserved_bytes_ == 0) {
    NDB_PROBE("store.indexes_are_postponed");
    std::ranges::for_each(all_, clear);
  }
  reserve_for(rows);
}

void OrderedIndexes::resume(std::uint64_t rows) {
  if (std::exchange(postponed_beyond_, {})) reserve_for(rows);
}

std::uint64_t OrderedIndexes::building() const {
  const auto i = std::ranges::find(all_, false, &Index::is_complete);
  return i == all_.end() ? kScanEnd : i->built;
}

TreeBuilder* OrderedIndexes::build_some(std::uint64_t until_units, std::size_t run_bytes) {
  NDB_CHECK(!is_postponed());
  const auto i = std::ranges::find(all_, false, &Index::is_complete);
  NDB_CHECK(i != all_.end());
  if (i->builder == nullptr) i->builder = std::make_unique<TreeBuilder>(*i->tree, slab_.memory(), i->built, run_bytes);
  const std::uint64_t rows_before = i->tree->rows();
  const TreeBuilder::State state = i->builder->work(until_units);
  const std::uint64_t bytes = (i->tree->rows() - rows_before) * Tree::kRowBytes;
  if (has_reserved_memory()) reserve(reserved_bytes_ - std::min(bytes, reserved_bytes_ - 1));
  if (state == TreeBuilder::State::no_memory) give_up(*i);  // from the beginning, when there is some
  if (state == TreeBuilder::State::done) i->built = std::exchange(i->builder, nullptr)->cursor();
  if (complete()) reserve(0);
  return state == TreeBuilder::State::collecting ? i->builder.get() : nullptr;
}

// ---- compaction

bool OrderedIndexes::compact_some(const Compaction& compaction, CompactionPlace* place) {
  if (!std::exchange(place->sweeps, true)) swept_ = has_stale() ? stale_slots_->size() : 0;
  if (place->tree >= all_.size()) {
    const std::size_t slots = std::min(swept_, kSlotsFreedAtOnce);
    if (slots != 0) free_stale(slots);
    return (swept_ -= slots) != 0;
  }
  if (!all_[place->tree].tree->compact_some(compaction, &place->sort_key)) {
    place->tree++;
    place->sort_key.clear();
  }
  return true;
}

bool OrderedIndexes::sparse() const {
  return std::any_of(all_.begin(), all_.end(), [](const Index& i) { return i.tree->sparse(); });
}

// ---- as a whole

void OrderedIndexes::give(OrderedIndexes& other) {
  other.all_ = std::move(all_);
  other.stale_slots_ = std::move(stale_slots_);
  all_.clear();
  for (const Index& i : other.all_) all_.push_back({std::make_unique<Tree>(slab_, i.tree->shared_order()), kScanEnd});
  swept_ = 0;
  reserve(0);
  tell_trees();
}

bool OrderedIndexes::drop_some() {
  reserve(0);
  for (Index& i : all_) {
    i.builder.reset();
    if (i.tree->drop_some()) return true;
  }
  if (has_stale()) free_stale(std::min(stale_slots_->size(), kSlotsFreedAtOnce));
  return has_stale();
}

std::uint64_t OrderedIndexes::bytes() const {
  std::uint64_t sum = 0;
  for (const Index& i : all_) sum += i.tree->bytes();
  return sum;
}

}  // namespace ndb::store
