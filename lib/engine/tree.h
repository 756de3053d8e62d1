// The tree of an ordered index: a B+-tree over the rows of one fragment replica, in the order of their sort keys.
//
//   inner node   links: the first entry below each child, and the child
//   leaf         entries, 12 bytes: the head of the row's sort key (8 bytes, SortOrder::head) and its RowRef
//
// A node does not keep sort keys. Where two heads are equal, the rows themselves decide, which costs a look at a row or
// two: for integers only between equal values, as the hash of the key fills up the head of shorter ones.
//
// Nodes are slots of the Slab, so they are charged to DataMemory. A slot is as large as its node needs: nodes grow by
// an eighth up to 2 KiB, then they are split in two halves. At the end or the beginning of a node only the new row
// moves to the next one, so ascending keys leave full nodes behind. Memory: 13 bytes a row. Inserting into a million
// rows takes 0.2 us, reading in order 5 ns a row, without the rows themselves. One thread.
//
// REQUIRES everywhere: the rows in the tree are as they were when they were inserted.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/cold_rows.h"
#include "engine/compaction.h"
#include "engine/slab.h"
#include "store/sort_order.h"

namespace ndb::store {

class Tree {
 public:
  static constexpr std::uint64_t kEntryUnits = 6;  // of work (base/work.h), to insert, replace or erase an entry
  static constexpr std::size_t kNodeBytes = 2048;

  Tree(Slab& slab, std::shared_ptr<const SortOrder> order) : slab_(slab), order_(std::move(order)) {}
  ~Tree();  // of a large one, call drop_some() before
  Tree(const Tree&) = delete;
  Tree& operator=(const Tree&) = delete;

  void set_cold(const ColdRows* cold) { cold_ = cold; }  // before a remnant is inserted
  const SortOrder& order() const noexcept { return *order_; }
  const std::shared_ptr<const SortOrder>& shared_order() const noexcept { return order_; }

  // False: DataMemory is full, and the row is not in the tree. REQUIRES: no row in it has this sort key.
  bool insert(Bytes key, RowRef row);
  // REQUIRES for both: the row is in the tree.
  void erase(Bytes key, RowRef row);
  void replace(Bytes key, RowRef row, RowRef by);  // the row has moved, or is about to

  // Appends the next rows between the places, from the first one on or, descending, from the last one back; at most so
  // many. False: there are no more.
  bool range(const SortPlace& first, const SortPlace& last, bool descending, std::size_t most,
             std::vector<RowRef>& out) const;

  // Compacts the nodes above the sort key (empty = the first ones) and the leaves beside it: joins sparse leaves, gives
  // nodes slots that fit, and moves them out of pages that drain. Advances the key. False: these were the last ones.
  bool compact_some(const Compaction& compaction, std::string* key);
  // So sparse that compact_some() will free much.
  bool sparse() const noexcept { return bytes_ > rows_ * sizeof(Entry) * 3 / 2 + limits::kPageBytes; }

  // Frees some nodes; false = none was left. Once begun, nothing else may follow until then.
  bool drop_some();

  // For each column, how many different values the rows have in it and in the columns before it, in proportion to their
  // number. Exact for few values, else an estimate from places that are drawn with the seed. 50 us a column.
  std::vector<double> variety(std::uint64_t seed) const;

  std::uint64_t rows() const noexcept { return rows_; }
  std::uint64_t bytes() const noexcept { return bytes_; }
  unsigned height() const noexcept { return root_ == 0 ? 0 : node(root_)->level + 1u; }

  static constexpr unsigned kHeightMax = 12;

 private:
  struct Node {  // then its entries, or its links
    std::uint16_t count, room;
    std::uint16_t level;  // 0 = a leaf
    std::uint16_t unused;
  };
  struct Entry {
    std::uint32_t low, high;  // the head
    RowRef row;
    std::uint64_t head() const noexcept { return std::uint64_t{high} << 32 | low; }
  };
  struct Link : Entry {
    RowRef child;
  };
  static_assert(sizeof(Node) == 8 && sizeof(Entry) == 12 && sizeof(Link) == 16);

  struct Target {  // a place, prepared for comparisons
    SortPlace place;
    std::uint64_t head;
  };
  struct Step {  // on the way from the root to a leaf
    RowRef* to;  // where the node is named: root_, or a link
    unsigned at;
  };
  // One position in a leaf, and the way there.
  struct Walk {
    const Node* node[kHeightMax];
    unsigned at[kHeightMax];
    unsigned level = 0;  // of the root
  };

  static constexpr std::size_t entry_bytes(unsigned level) { return level == 0 ? sizeof(Entry) : sizeof(Link); }
  static constexpr unsigned most(unsigned level) {
    return static_cast<unsigned>((kNodeBytes - sizeof(Node)) / entry_bytes(level));
  }
  Node* node(RowRef ref) const noexcept { return reinterpret_cast<Node*>(slab_.at(ref)); }
  static char* bytes_of(Node* n, std::size_t i) noexcept {
    return reinterpret_cast<char*>(n + 1) + i * entry_bytes(n->level);
  }
  template <class E = Entry>
  static E* entries(const Node* n) noexcept {
    return const_cast<E*>(reinterpret_cast<const E*>(n + 1));
  }
  static bool is_full(const Node* n) noexcept { return n->count == most(n->level); }

  Bytes image_of(RowRef row) const { return in_memory(*slab_.at(row), cold_); }
  Target target(const SortPlace& p) const noexcept { return {p, order_->head(p)}; }
  bool follows(const Entry& e, const Target& t) const;
  // The number of entries before the place.
  template <class E>
  unsigned count_before(const Node* n, const Target& t) const;
  unsigned before(const Node* n, const Target& t) const {
    return n->level == 0 ? count_before<Entry>(n, t) : count_before<Link>(n, t);
  }

  RowRef new_node(unsigned level, unsigned entries);
  void free_node(RowRef ref);
  bool resize(RowRef* to, unsigned entries);
  bool grow(RowRef* to);
  bool split(Node* parent, unsigned at, const Target& t);
  void remove(std::vector<Step>& way);
  void join(Node* parent, unsigned at);
  void compact_node(RowRef* to, const Compaction& compaction);
  void first_changed(const std::vector<Step>& way);
  std::vector<Step>& find(Bytes key, RowRef row);
  void seek(const Target& t, Walk* w) const;
  std::size_t count_values(std::size_t columns, std::size_t most) const;

  Slab& slab_;
  std::shared_ptr<const SortOrder> order_;
  const ColdRows* cold_ = nullptr;
  RowRef root_ = 0;
  std::uint64_t rows_ = 0;
  std::uint64_t bytes_ = 0;
  std::vector<Step> way_;  // scratch: the leaf is last
};

}  // namespace ndb::store
