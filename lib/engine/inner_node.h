// An inner node of an ordered index (tree.h). It owns the keys that separate its children, so a search reads no row
// before it reaches a leaf, and rows come, move and go without a change here.
//
// Inner nodes are on the heap, like the directory of the hash index: about 60 bytes for each leaf.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "engine/leaf.h"

namespace ndb::store {

class InnerNode;

struct Subtree {  // one of the two, or nothing
  RowRef leaf = 0;
  std::unique_ptr<InnerNode> inner{};
};

class InnerNode {
 public:
  static constexpr unsigned kChildrenMax = 128;

  explicit InnerNode(Subtree first);

  unsigned size() const noexcept { return static_cast<unsigned>(links_.size()); }
  Subtree& child(unsigned i) noexcept { return links_[i].child; }
  // No key of this child is lower, and all keys of the earlier ones are. REQUIRES: i > 0.
  const std::string& separator(unsigned i) const noexcept { return links_[i].separator; }

  // The child in which the place lies: all keys of earlier children come before it, and none of later ones.
  unsigned find(const SortPlace& place) const noexcept {
    const Side side = prefix_bytes_ == 0 ? Side::among : side_of(place, Bytes(separator(1)).substr(0, prefix_bytes_));
    if (side != Side::among) return side == Side::before ? 0 : size() - 1;
    const std::uint64_t head = key_head(place.key.substr(prefix_bytes_), place.behind);
    const std::uint64_t* low = heads_.data();
    for (std::size_t left = heads_.size(); left > 0; left /= 2) {  // std::lower_bound without a branch
      low += std::size_t{low[left / 2] < head} * (left - left / 2);
    }
    const auto at = static_cast<unsigned>(low - heads_.data());
    return at == heads_.size() || *low != head ? at : find_among_ties(place, at);
  }

  void insert(unsigned at, std::string separator, Subtree child);  // REQUIRES: at > 0
  void erase(unsigned at);
  // Moves the children from `at` on to a new node, and gives the key that separates the two.
  std::unique_ptr<InnerNode> split(unsigned at, std::string* separator);

 private:
  struct Link {
    std::string separator;
    Subtree child;
  };
  unsigned find_among_ties(const SortPlace& place, unsigned first) const noexcept;
  std::size_t common_prefix() const noexcept;
  std::uint64_t head_of(unsigned i) const noexcept { return key_head(Bytes(separator(i)).substr(prefix_bytes_)); }
  void compute_heads();

  std::size_t prefix_bytes_ = 0;      // with which all separators begin
  std::vector<std::uint64_t> heads_;  // of the separators, behind that prefix; the first child has none
  std::vector<Link> links_;
};

}  // namespace ndb::store
