// The ordered indexes of one fragment replica, a tree each (tree.h). The fragment tells them of every committed row
// that comes, changes or goes.
//
// An index that is created while there are rows is built a piece at a time, by a scan of the fragment whose rows are
// sorted (tree_builder.h). Until then it has exactly the rows whose hashes the scan has passed: writers keep those up
// to date and leave out the others. All indexes of a fragment without rows are complete.
//
// A fragment that is being filled *postpones* its indexes once it has more than a few rows. It only reserves their
// memory, and they are built afterwards.
//
// Rows that leave or move in bulk are not searched for. Their slots stay, marked, until compact_some() has swept the
// leaves of all trees.
//
// An index that finds no memory for a row is emptied, so that the write can succeed, and has to be built anew.
#pragma once
#include <bitset>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "engine/index.h"
#include "engine/tree.h"
#include "engine/tree_builder.h"

namespace ndb::store {

class OrderedIndexes {
 public:
  using Orders = std::vector<std::shared_ptr<const SortOrder>>;
  using Set = std::bitset<std::size_t{2} * limits::kOrderedIndexesMax>;  // an index can have two orders (meta/ties.h)

  explicit OrderedIndexes(Slab& slab) : slab_(slab) {}
  ~OrderedIndexes();
  OrderedIndexes(const OrderedIndexes&) = delete;
  OrderedIndexes& operator=(const OrderedIndexes&) = delete;

  // These are the indexes from now on. `build`: there are rows. The trees of others are moved to *dropped.
  void define(const Orders& orders, bool build, std::vector<std::unique_ptr<Tree>>* dropped);
  void set_forms(const RowForms& forms);  // before there is a row that is not plain
  bool empty() const noexcept { return all_.empty(); }
  // nullptr: it is not complete, or there is none.
  const Tree* find(std::uint64_t id) const;
  bool has(std::uint64_t id) const;  // complete or not
  bool complete() const;
  template <class F>
  void each_complete(F f) const {
    for (const Index& i : all_) {
      if (i.is_complete()) f(*i.tree);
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

  // ---- the same in bulk. Both take over the old slot, and free it.
  void leave_later(RowRef row, std::uint64_t hash);
  void move_later(RowRef row, RowRef to, const RowShape& shape);
  bool has_stale() const noexcept { return stale_slots_ != nullptr; }

  // ---- building
  void postpone(std::uint64_t beyond_rows) { postponed_beyond_ = beyond_rows; }
  bool is_postponed() const noexcept { return postponed_beyond_.has_value(); }
  void count_postponed(std::uint64_t rows);  // REQUIRES: is_postponed(). The fragment has so many now
  void resume(std::uint64_t rows);
  bool has_reserved_memory() const noexcept { return reserved_bytes_ != 0; }  // for what it has postponed
  // The place of the scan that builds the next index; kScanEnd = it has passed all rows.
  std::uint64_t building() const;
  // Works on the next index until work::meter has reached so many units. A new run may take `run_bytes`. Returns the
  // builder if that needs more rows of the scan.
  TreeBuilder* build_some(std::uint64_t until_units, std::size_t run_bytes);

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
    std::unique_ptr<TreeBuilder> builder{};  // of the run behind `built`
    bool is_complete() const { return built == kScanEnd; }
    bool in_tree(std::uint64_t hash) const { return is_complete() || scan_has_passed(built, meta::index_hash(hash)); }
    bool has(std::uint64_t hash) const {
      return in_tree(hash) || (builder != nullptr && scan_has_passed(builder->cursor(), meta::index_hash(hash)));
    }
  };
  void insert(Index& i, RowRef row, std::uint64_t hash);
  void erase(Index& i, RowRef row, std::uint64_t hash);
  void replace(Index& i, RowRef row, RowRef to, std::uint64_t hash);
  static void clear(Index& i);
  void give_up(Index& i);
  void reserve(std::uint64_t bytes);
  void reserve_for(std::uint64_t rows);
  bool keeps_slots() const;
  void keep_stale(RowRef slot);
  void free_stale(std::size_t slots);
  void tell_trees();
  Bytes image_of(RowRef row) const { return forms_.in_memory(*slab_.at(row)); }
  Bytes key_of(const Index& i, RowRef row, std::uint64_t hash, SortBuffer& buffer) const {
    return i.tree->order().sort_key(image_of(row), hash, buffer);
  }

  Slab& slab_;
  RowForms forms_;
  std::vector<Index> all_;
  std::optional<std::uint64_t> postponed_beyond_;
  std::uint64_t reserved_bytes_ = 0;
  std::unique_ptr<std::deque<RowRef>> stale_slots_;  // null: none. An empty deque would allocate
  std::size_t swept_ = 0;                            // of them: those that were stale when the present sweep began
};

}  // namespace ndb::store
