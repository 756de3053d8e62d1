// The tree of an ordered index: a B+-tree over the rows of one fragment replica, in the order of their sort keys.
//
//   inner node   the shortest keys that separate its children (inner_node.h)
//   leaf         a common prefix, and for each row 8 further bytes of its sort key and its RowRef (leaf.h)
//
// A search reads a row only where these 8 bytes are equal, and a removal never does. A leaf with many equal ones gets
// a longer prefix when it is split.
//
// Leaves are slots of the Slab, so they are charged to DataMemory. A slot is as large as its leaf needs: leaves grow by
// an eighth up to 2 KiB, then they are split in two halves. At the end or the beginning of a leaf only one row moves
// to the next one, so ascending keys leave full leaves behind. Memory: 13 bytes a row. One thread.
//
// An entry is *stale* if its row has been removed or moved in bulk, without a search (ordered_indexes.h). It then names
// the old slot, which keeps its image until compact_some() has passed all leaves.
//
// REQUIRES everywhere: the rows in the tree are as they were when they were inserted.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "engine/row_forms.h"
#include "engine/compaction.h"
#include "engine/inner_node.h"
#include "engine/slab.h"
#include "store/sort_order.h"

namespace ndb::store {

struct KeyedRow {
  Bytes key;  // its sort key
  RowRef row = 0;
};

class Tree {
 public:
  static constexpr std::uint64_t kEntryUnits = 6;  // of work (base/work.h), to insert, replace or erase an entry
  static constexpr std::size_t kNodeBytes = Leaf::kBytes;
  static constexpr std::uint64_t kRowBytes = sizeof(Leaf::Entry);  // in full leaves

  Tree(Slab& slab, std::shared_ptr<const SortOrder> order) : slab_(slab), order_(std::move(order)) {}
  ~Tree();  // of a large one, call drop_some() before
  Tree(const Tree&) = delete;
  Tree& operator=(const Tree&) = delete;

  void set_forms(const RowForms& forms) { forms_ = forms; }  // before a row is inserted that is not plain
  void set_stale(bool may_be) { may_be_stale_ = may_be; }
  const SortOrder& order() const noexcept { return *order_; }
  const std::shared_ptr<const SortOrder>& shared_order() const noexcept { return order_; }
  Bytes key_of(RowRef row, SortBuffer& buffer) const { return order_->sort_key(image_of(row), buffer); }

  // False: DataMemory is full, and the row is not in the tree. REQUIRES: no row in it has this sort key.
  bool insert(Bytes key, RowRef row);
  // Makes a last leaf of the first rows, and returns their number; 0 = DataMemory is full.
  // REQUIRES: the keys ascend from `after`, which is empty or not below any key in the tree.
  std::size_t append(std::span<const KeyedRow> rows, Bytes after);
  // REQUIRES for both: the row is in the tree.
  void erase(Bytes key, RowRef row);
  void replace(Bytes key, RowRef row, RowRef by);  // the row has moved, or is about to

  // Appends the next rows between the places, from the first one on or, descending, from the last one back; at most so
  // many. False: there are no more. The caller has to skip those that are Row::removed().
  bool range(const SortPlace& first, const SortPlace& last, bool descending, std::size_t most,
             std::vector<RowRef>& out) const;

  // Compacts the leaf of this sort key (empty = the first one): corrects its stale entries, joins it with a neighbour
  // if it is sparse, gives it a slot that fits, and moves it out of a page that drains. Advances the key. False: that
  // was the last one.
  bool compact_some(const Compaction& compaction, std::string* key);
  // In the same way, fills the leaf up with entries of the next one.
  bool pack_some(std::string* key);
  // So sparse that compact_some() will free much.
  bool sparse() const noexcept { return bytes_ > rows_ * sizeof(Entry) * 3 / 2 + limits::kPageBytes; }

  // Frees some leaves; false = none was left. Once begun, nothing else may follow until then.
  bool drop_some();

  // For each column, how many different values the rows have in it and in the columns before it, in proportion to their
  // number. Exact for few values, else an estimate from places that are drawn with the seed. 50 us a column.
  std::vector<double> variety(std::uint64_t seed) const;
  // The share of the rows that have the most common value in the first column, NULL apart. An estimate like the above.
  double largest_share(std::uint64_t seed) const;

  std::uint64_t rows() const noexcept { return rows_; }    // with the stale entries
  std::uint64_t bytes() const noexcept { return bytes_; }  // of the leaves
  unsigned height() const noexcept;
  std::uint64_t rows_read() const noexcept { return rows_read_; }  // to compare entries
  std::uint64_t changes() const noexcept { return changes_; }      // calls of insert() and erase()

 private:
  using Entry = Leaf::Entry;
  static constexpr unsigned kHeightMax = 12;
  struct Path {  // from the root to a leaf
    struct Step {
      InnerNode* node;
      unsigned at;
    };
    std::array<Step, kHeightMax> steps;
    unsigned depth = 0;
    RowRef* leaf = nullptr;  // where it is named

    const Step& last() const { return steps[depth - 1]; }
    template <class Choose>
    void descend(Subtree* from, Choose choose);
    bool advance(bool descending);  // to the next leaf. False: there is none
  };

  Leaf& leaf(RowRef ref) const noexcept { return *reinterpret_cast<Leaf*>(slab_.at(ref)); }
  Bytes image_of(RowRef row) const { return forms_.in_memory(*slab_.at(row)); }
  RowRef current(RowRef row) const noexcept;
  Path path_to(const SortPlace& place) const;
  unsigned count_before(const Leaf& in, const SortPlace& place) const;
  unsigned find(const Leaf& in, Bytes key, RowRef row) const;
  bool revive(Leaf& in, unsigned at, Bytes key, RowRef row);

  RowRef new_leaf(unsigned entries, Bytes prefix);
  void free_leaf(RowRef ref);
  bool resize(RowRef* ref, unsigned entries);
  void lengthen_prefix(RowRef* ref);
  std::string separator_before(const Leaf& in, unsigned at) const;
  bool split(Path& path, unsigned place);
  void link_behind(Path& path, std::string separator, RowRef ref);
  void unlink(Path& path);
  bool join(InnerNode& parent, unsigned left);
  bool fill_from_next(InnerNode& parent, unsigned left);
  Path take_next_leaf(std::string* key) const;
  bool join_neighbour(const Path& path);
  void lower_root();
  void correct_stale(Leaf& in);
  std::size_t count_values(std::size_t columns, std::size_t most) const;

  Slab& slab_;
  std::shared_ptr<const SortOrder> order_;
  RowForms forms_;
  mutable Subtree root_;  // readers and writers share Path
  std::uint64_t rows_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t changes_ = 0;
  mutable std::uint64_t rows_read_ = 0;
  bool may_be_stale_ = false;
};

}  // namespace ndb::store
