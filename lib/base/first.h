// Cuts a list down to the items that matter most.
#pragma once
#include <algorithm>
#include <vector>

namespace ndb {

// Leaves at most so many items, those with the lowest ranks, in that order. Returns the number of the others.
template <class T, class Rank>
std::size_t keep_first(std::vector<T>& items, std::size_t most, Rank rank) {
  const std::size_t kept = std::min(items.size(), most), dropped = items.size() - kept;
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(kept);
  std::partial_sort(items.begin(), end, items.end(), [&](const T& a, const T& b) { return rank(a) < rank(b); });
  items.erase(end, items.end());
  return dropped;
}

}  // namespace ndb
