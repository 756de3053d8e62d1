#include "meta/members.h"

#include <algorithm>

#include "meta/old_levels.h"

namespace ndb::meta {

std::uint32_t wanted_replicas(const Catalog& c) {
  const auto* config = c.config();
  return config != nullptr ? config->replicas : c.replicas;
}

bool is_newcomer(const Catalog& c, const Node& n) {
  const Group* g = c.group(n.group);
  return g != nullptr && (g->passage(n.id) == Passage::entering || g->passage(n.id) == Passage::reserved);
}

bool is_leaving(const Catalog& c, const Node& n) {
  const Group* g = c.group(n.group);
  return g != nullptr && g->passage(n.id) == Passage::leaving;
}

bool has_leaving_member(const Catalog& c) {
  return std::ranges::any_of(c.groups, [](const auto& g) {
    return std::ranges::any_of(g.second.passages, [](const auto& p) { return p.second == Passage::leaving; });
  });
}

std::vector<NodeId> staying_members(const Catalog& c, const Group& g, NodeId but) {
  std::vector<NodeId> staying = g.members;
  std::erase_if(staying, [&](NodeId id) {
    return id == but || g.passage(id) != Passage::none || c.node(id)->state != NodeState::in_sync;
  });
  return staying;
}

const Group* reserved_in(const Catalog& c, NodeId node) {
  if (c.config() == nullptr || c.feature_level < kLevelWithMemberChanges) return nullptr;
  const auto configured = std::ranges::find(c.config()->nodes, node, &ConfigNode::id);
  const bool reserved = configured != c.config()->nodes.end() && configured->disabled && configured->has_group_wish;
  if (!reserved || configured->wished_group == kNoGroup) return nullptr;
  const GroupId present = c.node(node)->group;
  return c.group(present != kNoGroup ? present : configured->wished_group);
}

bool suits_old_clients(const Catalog& c) {
  return std::ranges::all_of(
      c.groups, [&](const auto& g) { return g.second.passages.empty() && g.second.members.size() == c.replicas; });
}

NodeId backup_writer(const Catalog& c, const Backup& b, const Group& g, FragmentRef f) {
  if (c.feature_level < kLevelWithMemberChanges) return b.writer(g, f.fragment);
  std::vector<NodeId> writers = g.members;
  std::erase_if(writers, [&](NodeId id) { return !b.writers.contains(id); });
  if (writers.empty()) return 0;
  const std::size_t shift = writers.size() == c.replicas ? 0 : f.table;
  return writers[(f.fragment + shift) % writers.size()];
}

}  // namespace ndb::meta
