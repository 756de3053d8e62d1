#include "engine/ordered_indexes.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::store {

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
  set_cold(cold_);
}

void OrderedIndexes::set_cold(const ColdRows* cold) {
  cold_ = cold;
  for (const Index& i : all_) i.tree->set_cold(cold);
}

const Tree* OrderedIndexes::find(std::uint64_t id) const {
  for (const Index& i : all_) {
    if (i.tree->order().id() == id) return i.built == kScanEnd ? i.tree.get() : nullptr;
  }
  return nullptr;
}

bool OrderedIndexes::has(std::uint64_t id) const {
  return std::ranges::any_of(all_, [&](const Index& i) { return i.tree->order().id() == id; });
}

bool OrderedIndexes::complete() const {
  return std::all_of(all_.begin(), all_.end(), [](const Index& i) { return i.built == kScanEnd; });
}

// ---- rows

void OrderedIndexes::insert(Index& i, RowRef row, std::uint64_t hash) {
  SortBuffer buffer;
  if (i.tree->insert(key_of(i, row, hash, buffer), row)) return;
  NDB_PROBE("store.index_without_memory");
  while (i.tree->drop_some()) {
  }
  i.built = 0;
}

void OrderedIndexes::enter(RowRef row, std::uint64_t hash, Set where) {
  for (std::size_t n = 0; n < all_.size(); n++) {
    if (where[n] && all_[n].has(hash)) insert(all_[n], row, hash);
  }
}

void OrderedIndexes::leave(RowRef row, std::uint64_t hash) {
  SortBuffer buffer;
  for (const Index& i : all_) {
    if (i.has(hash)) i.tree->erase(key_of(i, row, hash, buffer), row);
  }
}

OrderedIndexes::Set OrderedIndexes::change(RowRef row, Bytes image, std::uint64_t hash) {
  Set changing = 0;
  SortBuffer buffer;
  for (std::size_t n = 0; n < all_.size(); n++) {
    const Index& i = all_[n];
    if (!i.has(hash) || i.tree->order().same(image_of(row), image)) continue;
    i.tree->erase(key_of(i, row, hash, buffer), row);
    changing[n] = true;
  }
  return changing;
}

void OrderedIndexes::move(RowRef row, RowRef to, std::uint64_t hash, Set changing) {
  SortBuffer buffer;
  for (std::size_t n = 0; n < all_.size(); n++) {
    if (!changing[n] && all_[n].has(hash)) all_[n].tree->replace(key_of(all_[n], row, hash, buffer), row, to);
  }
}

// ---- building

std::uint64_t OrderedIndexes::building() const {
  for (const Index& i : all_) {
    if (i.built != kScanEnd) return i.built;
  }
  return kScanEnd;
}

void OrderedIndexes::build(const std::vector<RowRef>& rows, std::uint64_t next, const RowShape& shape) {
  const auto i = std::find_if(all_.begin(), all_.end(), [](const Index& x) { return x.built != kScanEnd; });
  i->built = next;
  for (const RowRef row : rows) {
    insert(*i, row, shape.hash_of_image(image_of(row)));
    if (i->built != next) return;  // no memory: from the beginning, when there is some
  }
}

// ---- compaction

bool OrderedIndexes::compact_some(const Compaction& compaction, CompactionPlace* place) {
  if (place->tree < all_.size() && !all_[place->tree].tree->compact_some(compaction, &place->sort_key)) {
    place->tree++;
    place->sort_key.clear();
  }
  return place->tree < all_.size();
}

bool OrderedIndexes::sparse() const {
  return std::any_of(all_.begin(), all_.end(), [](const Index& i) { return i.tree->sparse(); });
}

// ---- as a whole

void OrderedIndexes::give(OrderedIndexes& other) {
  other.all_ = std::move(all_);
  all_.clear();
  for (const Index& i : other.all_) all_.push_back({std::make_unique<Tree>(slab_, i.tree->shared_order()), kScanEnd});
  set_cold(cold_);
}

bool OrderedIndexes::drop_some() {
  for (const Index& i : all_) {
    if (i.tree->drop_some()) return true;
  }
  return false;
}

std::uint64_t OrderedIndexes::bytes() const {
  std::uint64_t sum = 0;
  for (const Index& i : all_) sum += i.tree->bytes();
  return sum;
}

}  // namespace ndb::store
