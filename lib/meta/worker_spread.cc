#include "meta/worker_spread.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "meta/old_levels.h"

namespace ndb::meta {

namespace {

Node node_with(std::size_t workers) {
  Node node;
  node.workers = static_cast<std::uint8_t>(workers);
  return node;
}

}  // namespace

bool misses_workers(const Catalog& c, const std::vector<GroupId>& groups, Balance balance) {
  if (c.feature_level < kLevelWithWorkerSpread || balance == Balance::rp_by_node || balance == Balance::ra_by_node)
    return false;
  std::map<GroupId, std::vector<std::uint32_t>> fragments;  // of each worker
  for (std::size_t f = 0; f < groups.size(); f++) {
    if (groups[f] == kNoGroup) continue;
    std::vector<std::uint32_t>& counts = fragments[groups[f]];
    if (counts.empty()) counts.resize(fragments_on(c, *c.group(groups[f]), Balance::ra_by_ldm));
    counts[c.worker(node_with(counts.size()), static_cast<FragmentId>(f))]++;
  }
  return std::ranges::any_of(fragments, [&](const auto& group) {
    if (balance == Balance::ra_by_ldm) return std::ranges::count(groups, group.first) < std::ssize(group.second);
    return std::ranges::count(group.second, fragments.begin()->second.front()) != std::ssize(group.second);
  });
}

// The n fragments that a new table has on a group are consecutive, so each has another remainder of n.
Result<std::vector<FragmentId>> spread_over_workers(const Catalog& c, const std::vector<GroupId>& homes,
                                                    Balance balance, std::vector<GroupId>* groups) {
  std::map<GroupId, std::vector<bool>> remainders;  // that a group has
  std::size_t wanted = 0;
  for (const GroupId id : homes)
    wanted += (remainders[id] = std::vector<bool>(fragments_on(c, *c.group(id), balance))).size();
  std::vector<FragmentId> fragments;
  for (std::size_t f = 0; fragments.size() < wanted; f++) {
    if (f == limits::kFragmentsMax)
      return {Error::too_many_fragments, fmt::format("a table takes at most {} fragments", limits::kFragmentsMax)};
    const bool is_new = f == groups->size();
    const auto taker = std::ranges::find_if(remainders, [&](const auto& group) {
      return (is_new || (*groups)[f] == group.first) && !group.second[f % group.second.size()];
    });
    if (is_new) groups->push_back(taker == remainders.end() ? kNoGroup : taker->first);
    if (taker == remainders.end()) continue;
    taker->second[f % taker->second.size()] = true;
    fragments.push_back(static_cast<FragmentId>(f));
  }
  return fragments;
}

WorkerLoad worker_load(const Catalog& c, const Distribution& d, GroupId group, std::uint8_t workers) {
  const Node node = node_with(workers);
  std::vector<std::uint32_t> buckets(workers);
  WorkerLoad load;
  for (const FragmentId f : d.map) {
    if (d.groups[f] != group) continue;
    load.fullest = std::max(load.fullest, ++buckets[c.worker(node, f)]);
    load.all++;
  }
  return load;
}

}  // namespace ndb::meta
