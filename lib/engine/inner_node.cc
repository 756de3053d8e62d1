#include "engine/inner_node.h"

#include <iterator>

#include "base/check.h"

namespace ndb::store {

InnerNode::InnerNode(Subtree first) { links_.push_back({{}, std::move(first)}); }

unsigned InnerNode::find_among_ties(const SortPlace& place, unsigned first) const noexcept {
  const auto last = std::upper_bound(heads_.begin() + first, heads_.end(), heads_[first]) - heads_.begin();
  const auto comes_before = [&](const Link& link) { return place.follows(link.separator); };
  const auto behind = std::partition_point(links_.begin() + first + 1, links_.begin() + last + 1, comes_before);
  return static_cast<unsigned>(behind - links_.begin()) - 1;
}

// Separators that fit into a head need none.
std::size_t InnerNode::common_prefix() const noexcept {
  if (size() < 2) return 0;
  const Bytes first = separator(1), last = separator(size() - 1);
  return std::max(first.size(), last.size()) <= kHeadBytes ? 0 : common_bytes(first, last);
}

void InnerNode::compute_heads() {
  prefix_bytes_ = common_prefix();
  heads_.clear();
  for (unsigned i = 1; i < size(); i++) heads_.push_back(head_of(i));
}

void InnerNode::insert(unsigned at, std::string separator, Subtree child) {
  NDB_CHECK(at > 0);
  links_.insert(links_.begin() + at, {std::move(separator), std::move(child)});
  if (common_prefix() != prefix_bytes_ || size() == 2) return compute_heads();
  heads_.insert(heads_.begin() + at - 1, head_of(at));
}

void InnerNode::erase(unsigned at) {
  links_.erase(links_.begin() + at);
  if (links_.size() < links_.capacity() / 4) links_.shrink_to_fit();
  if (size() < 2) return compute_heads();
  heads_.erase(heads_.begin() + std::max(at, 1u) - 1);
}

std::unique_ptr<InnerNode> InnerNode::split(unsigned at, std::string* separator) {
  *separator = std::move(links_[at].separator);
  auto right = std::make_unique<InnerNode>(std::move(links_[at].child));
  std::move(links_.begin() + at + 1, links_.end(), std::back_inserter(right->links_));
  links_.resize(at);
  links_.shrink_to_fit();
  compute_heads();
  right->compute_heads();
  return right;
}

}  // namespace ndb::store
