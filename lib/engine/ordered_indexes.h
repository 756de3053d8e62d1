// The ordered indexes of one fragment replica, a tree each (tree.h). The fragment tells them of every committed row
// that comes, changes or goes.
//
// An index that is created while there are rows is built a piece at a time, by a scan of the fragment. Until then its
// tree has exactly the rows whose hashes the scan has passed: writers keep those up to date and leave out the others.
// All indexes of a fragment without rows are complete.
//
// An index that finds no memory for a row is emptied, so that the write can succeed, and has to be built anew.
#pragma once
#include <bitset>
#include <memory>
#include <vector>

#include "engine/index.h"
#include "engine/tree.h"

namespace ndb::store {

class OrderedIndexes {
 public:
  using Orders = std::vector<std::shared_ptr<const SortOrder>>;
  using Set = std::bitset<std::size_t{2} * limits::kOrderedIndexesMax>;  // an index can have two orders (meta/ties.h)

  explicit OrderedIndexes(Slab& slab) : slab_(slab) {}

  // These are the indexes from now on. `build`: there are rows. The trees of others are moved to *dropped.
  void define(const Orders& orders, bool build, std::vector<std::unique_ptr<Tree>>* dropped);
  void set_cold(const ColdRows* cold);  // before a row is a remnant
  bool empty() const noexcept { return all_.empty(); }
  // nullptr: it is not complete, or there is none.
  const Tree* find(std::uint64_t id) const;
  bool has(std::uint64_t id) const;  // complete or not
  bool complete() const;
  template <class F>
  void each_complete(F f) const {
    for (const Index& i : all_) {
      if (i.built == kScanEnd) f(*i.tree);
    }
  }

  template <class F>
  void each_order(F f) const {
    for (const Index& i : all_) f(i.tree->shared_order());
  }

  // ---- committed rows; `hash`: of their keys
  void enter(RowRef row, std::uint64_t hash, Set where = ~Set{0});
  void leave(RowRef row, std::uint64_t hash);
  // The row is about to get this image. It leaves the indexes in which its place changes: enter() it there afterwards.
  Set change(RowRef row, Bytes image, std::uint64_t hash);
  // The row has a copy in another slot, which is to take its place in the other indexes.
  void move(RowRef row, RowRef to, std::uint64_t hash, Set changing);

  // ---- building
  // The place of the scan that builds the next index; kScanEnd = all are complete.
  std::uint64_t building() const;
  void build(const std::vector<RowRef>& rows, std::uint64_t next, const RowShape& shape);  // the scan goes on at `next`

  // ---- compaction, as Tree's
  bool compact_some(const Compaction& compaction, CompactionPlace* place);
  bool sparse() const;

  // All trees go to `other`, to be dropped: there are no rows left here.
  void give(OrderedIndexes& other);
  bool drop_some();  // as Tree's
  std::uint64_t bytes() const;

 private:
  struct Index {
    std::unique_ptr<Tree> tree;
    std::uint64_t built = kScanEnd;
    bool has(std::uint64_t hash) const { return built == kScanEnd || scan_has_passed(built, meta::index_hash(hash)); }
  };
  void insert(Index& i, RowRef row, std::uint64_t hash);
  Bytes image_of(RowRef row) const { return in_memory(*slab_.at(row), cold_); }
  Bytes key_of(const Index& i, RowRef row, std::uint64_t hash, SortBuffer& buffer) const {
    return i.tree->order().sort_key(image_of(row), hash, buffer);
  }

  Slab& slab_;
  const ColdRows* cold_ = nullptr;
  std::vector<Index> all_;
};

}  // namespace ndb::store
