#include "meta/weights.h"

#include <algorithm>
#include <charconv>

#include "base/check.h"
#include "meta/names.h"
#include "meta/old_levels.h"
#include "meta/tablespaces.h"
#include "meta/worker_spread.h"

namespace ndb::meta {

namespace {

constexpr std::size_t kModelsTried = 256;  // tables, when a new one looks for one to lie like

std::uint64_t configured_number(const Catalog& c, NodeId node, const char* parameter) {
  const auto configured = std::ranges::find(c.config()->nodes, node, &ConfigNode::id);
  if (configured == c.config()->nodes.end()) return 0;
  const auto value = configured->values.find(parameter);
  if (value == configured->values.end()) return 0;
  std::uint64_t number = 0;
  std::from_chars(value->second.data(), value->second.data() + value->second.size(), number);
  return number;
}

using GroupCounts = std::map<GroupId, std::uint32_t>;

// In whole numbers, because every member of the log must get the same. `least`: for each group that takes part.
GroupCounts group_quotas(const GroupCounts& least, const Weights& weights) {
  const auto weight_of = [&](GroupId group) {
    constexpr std::uint64_t kWeightMax = std::uint64_t{1} << 44;  // no product below overflows
    const auto found = weights.find(group);
    return found == weights.end() ? 1 : std::clamp<std::uint64_t>(found->second, 1, kWeightMax);
  };
  std::uint64_t all = 0, so_far = 0;
  for (const auto& [group, fragments] : least) all += weight_of(group);
  if (all == 0) return {};
  GroupCounts quotas;
  std::uint32_t given = 0, owed = 0;
  for (const auto& [group, fragments] : least) {
    so_far += weight_of(group);
    const std::uint32_t share = static_cast<std::uint32_t>(so_far * limits::kBuckets / all) - given;
    given += share;
    quotas[group] = std::max(share, fragments);
    owed += quotas[group] - share;
  }
  for (; owed > 0; owed--)
    std::ranges::max_element(quotas, {}, [&](const auto& q) { return q.second - least.at(q.first); })->second--;
  return quotas;
}

GroupCounts fragments_by_group(const std::vector<GroupId>& groups, const std::vector<std::uint32_t>& buckets) {
  GroupCounts fragments;
  for (std::size_t f = 0; f < groups.size(); f++) {
    if (buckets[f] != 0) fragments[groups[f]]++;
  }
  return fragments;
}

GroupCounts buckets_by_group(const std::vector<GroupId>& groups, const std::vector<std::uint32_t>& buckets) {
  GroupCounts owned;
  for (std::size_t f = 0; f < groups.size(); f++) owned[groups[f]] += buckets[f];
  return owned;
}

// Divides each group's share among its fragments that own `buckets`.
std::vector<std::uint32_t> even_quotas(const std::vector<GroupId>& groups, const std::vector<std::uint32_t>& buckets,
                                       GroupCounts shares) {
  GroupCounts fragments = fragments_by_group(groups, buckets);
  std::vector<std::uint32_t> quotas(groups.size());
  for (std::size_t f = 0; f < groups.size(); f++) {
    if (buckets[f] == 0) continue;
    quotas[f] = shares[groups[f]] / fragments[groups[f]]--;
    shares[groups[f]] -= quotas[f];
  }
  return quotas;
}

std::vector<FragmentId> map_with(const std::vector<std::uint32_t>& quotas, const std::vector<FragmentId>& old) {
  std::vector<std::uint32_t> owned = buckets_of_fragments(old, quotas.size());
  std::vector<FragmentId> map = old;
  FragmentId taker = 0;
  for (FragmentId& f : map) {
    if (owned[f] <= quotas[f]) continue;
    while (owned[taker] >= quotas[taker]) taker++;
    owned[f]--;
    owned[taker]++;
    f = taker;
  }
  return map;
}

// It is at rest, and has as many fragments on each group as a new table gets.
bool can_be_model(const Catalog& c, const Table& model, const Table& t, const Distribution& fresh) {
  const Distribution& d = model.distribution;
  if (d.phase != Phase::none || model.balance != t.balance) return false;
  std::vector<GroupId> groups = d.groups;
  std::erase(groups, kNoGroup);
  std::ranges::sort(groups);
  return groups == fresh.groups && !misses_workers(c, d.groups, t.balance);
}

const Table* model_for(const Catalog& c, const Table& t, const Distribution& fresh) {
  const Table* original = nullptr;
  if (t.purpose == Purpose::next_version) original = c.table(t.owner);
  if (is_copy(t)) original = c.table(without_copy_suffix(t.name));
  if (original != nullptr && has_same_partition_key(*original, t) && can_be_model(c, *original, t, fresh))
    return original;
  if (!is_partitioned(t)) return nullptr;
  std::size_t tried = 0;
  for (const auto& [id, other] : c.tables) {
    if (++tried > kModelsTried) break;
    if (!is_partitioned(*other) || !can_be_model(c, *other, t, fresh)) continue;
    return follows_weights(other->distribution.groups, other->distribution.map, weights_for(c, t)) ? other.get()
                                                                                                   : nullptr;
  }
  return nullptr;
}

}  // namespace

Weights memory_weights(const Catalog& c) {
  if (c.feature_level < kLevelWithPlacement || c.config() == nullptr) return {};
  const bool hosts_decide = std::ranges::any_of(c.nodes, [](const auto& n) { return n.second.host_memory != 0; });
  Weights weights;
  for (const auto& [id, group] : c.groups) {
    for (const NodeId member : group.members) {
      const Node& node = *c.node(member);
      if (node.incarnation == 0 || group.passage(member) == Passage::leaving) continue;
      std::uint64_t memory = node.host_memory;
      // A node that has started below this level has not told what its host gives it.
      const bool is_untold = hosts_decide && configured_number(c, member, "AutomaticMemoryConfig") != 0;
      if (memory == 0 && !is_untold) memory = configured_number(c, member, "DataMemory");
      std::uint64_t& least = weights.try_emplace(id, memory).first->second;
      least = std::min(least, memory);
    }
    if (weights[id] == 0) return {};
  }
  return weights;
}

Weights weights_for(const Catalog& c, const Table& t) {
  Weights weights = memory_weights(c);
  const Table* owner = t.purpose == Purpose::side ? c.table(t.owner) : nullptr;
  if (!wants_disk(owner != nullptr ? *owner : t)) return weights;
  for (auto& [group, weight] : weights) weight = 1;
  return weights;
}

std::vector<std::uint32_t> buckets_of_fragments(const std::vector<FragmentId>& map, std::size_t fragments) {
  std::vector<std::uint32_t> buckets(fragments);
  for (const FragmentId f : map) buckets[f]++;
  return buckets;
}

bool follows_weights(const std::vector<GroupId>& groups, const std::vector<FragmentId>& map, const Weights& weights) {
  if (weights.size() < 2) return true;
  const std::vector<std::uint32_t> buckets = buckets_of_fragments(map, groups.size());
  GroupCounts owned = buckets_by_group(groups, buckets);
  return std::ranges::all_of(group_quotas(fragments_by_group(groups, buckets), weights), [&](const auto& quota) {
    const std::uint32_t has = owned[quota.first], slack = std::min(limits::kBuckets / 50, quota.second / 10 + 2);
    return has <= quota.second + slack && quota.second <= has + slack;
  });
}

std::vector<FragmentId> weighted_map(const std::vector<GroupId>& groups, const std::vector<FragmentId>& old,
                                     const std::vector<FragmentId>& usual, const Weights& weights) {
  NDB_CHECK(old.size() == limits::kBuckets);
  if (follows_weights(groups, usual, weights)) return usual;
  const std::vector<std::uint32_t> buckets = buckets_of_fragments(usual, groups.size());
  return map_with(even_quotas(groups, buckets, group_quotas(fragments_by_group(groups, buckets), weights)), old);
}

std::vector<FragmentId> evened_within_groups(const std::vector<GroupId>& groups, const std::vector<FragmentId>& old,
                                             const std::vector<FragmentId>& usual) {
  const std::vector<std::uint32_t> buckets = buckets_of_fragments(usual, groups.size());
  const std::vector<std::uint32_t> quotas = even_quotas(groups, buckets, buckets_by_group(groups, buckets));
  const auto is_close = [](std::uint32_t a, std::uint32_t b) { return a <= b + 1 && b <= a + 1; };
  return std::ranges::equal(buckets, quotas, is_close) ? usual : map_with(quotas, old);
}

bool is_partitioned(const Table& t) {
  return !t.distribution_key.empty() && t.distribution_key.size() < t.primary_key.size();
}

bool has_same_partition_key(const Table& a, const Table& b) {
  const auto key_of = [](const Table& t) { return t.names(is_partitioned(t) ? t.distribution_key : t.primary_key); };
  return key_of(a) == key_of(b);
}

Result<Distribution> first_distribution(const Catalog& c, const Table& t, GroupId only, const Weights* room) {
  Result<Distribution> d = new_distribution(c, t, only);
  if (!d || only != kNoGroup || c.feature_level < kLevelWithPlacement) return d;
  if (room != nullptr) {
    const auto has_none = [&](GroupId group) { return !room->contains(group); };
    if (std::ranges::all_of(d->groups, has_none)) return d;
    std::erase_if(d->groups, has_none);
    const std::vector<FragmentId> even = initial_map(static_cast<std::uint32_t>(d->groups.size()));
    d->map = weighted_map(d->groups, even, even, *room);
  } else if (const Table* model = model_for(c, t, *d)) {
    d->groups = model->distribution.groups;
    d->map = model->distribution.map;
    d->groups.resize(old_fragments(*d));
  }
  return d;
}

}  // namespace ndb::meta
