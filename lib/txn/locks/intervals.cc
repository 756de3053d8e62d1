#include "txn/locks/intervals.h"

#include <optional>

#include "base/check.h"

namespace ndb::txn {
namespace {

// The first key that does not come before the place. Nothing: all do.
std::optional<std::string> first_key_at(const store::SortPlace& place) {
  std::string key(place.key);
  if (!place.behind) return key;
  while (!key.empty() && key.back() == '\xff') key.pop_back();
  if (key.empty()) return std::nullopt;
  key.back() = static_cast<char>(key.back() + 1);
  return key;
}

}  // namespace

Interval Interval::between(const store::SortPlace& first, const store::SortPlace& last) {
  const auto from = first_key_at(first), to = first_key_at(last);
  if (!from || (to && *to <= *from)) return {"0", "0"};
  return {*from, to.value_or("")};
}

Intervals::Merge Intervals::add(Interval interval) {
  if (interval.empty()) return {};
  Merge merge;
  auto at = ends_.upper_bound(interval.from);
  if (at != ends_.begin() && (std::prev(at)->second.empty() || std::prev(at)->second >= interval.from)) --at;
  for (; at != ends_.end() && (interval.to.empty() || at->first <= interval.to); at = ends_.erase(at)) {
    merge.absorbed.push_back({at->first, at->second});
    interval.from = std::min(interval.from, at->first);
    if (!interval.to.empty() && (at->second.empty() || at->second > interval.to)) interval.to = at->second;
  }
  merge.from = interval.from;
  ends_.emplace(std::move(interval.from), std::move(interval.to));
  return merge;
}

void Intervals::undo(const Merge& merge) {
  NDB_CHECK(ends_.erase(merge.from) == 1);
  for (const Interval& interval : merge.absorbed) ends_.emplace(interval.from, interval.to);
}

bool Intervals::overlaps(const Interval& interval) const {
  if (interval.empty()) return false;
  const auto next = ends_.upper_bound(interval.from);
  if (next != ends_.end() && interval.ends_after(next->first)) return true;
  return next != ends_.begin() && (std::prev(next)->second.empty() || interval.from < std::prev(next)->second);
}

}  // namespace ndb::txn
