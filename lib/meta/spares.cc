#include "meta/spares.h"

#include <algorithm>

#include "meta/members.h"

namespace ndb::meta {

namespace {

bool was_replaced(const Nodes& nodes, NodeId id) {
  const auto node = nodes.find(id);
  if (node == nodes.end()) return false;
  if (node->second.group == kNoGroup) return node->second.replaces != 0 && node->second.replaces != id;
  return stand_in_for(nodes, node->second) != 0;
}

}  // namespace

NodeId stand_in_for(const Nodes& nodes, const Node& member) {
  for (const auto& [id, n] : nodes) {
    if (id != member.id && n.replaces == member.id && n.group == member.group) return id;
  }
  return 0;
}

NodeId record_after_exit(const Catalog& c, const Node& member) {
  if (const NodeId stand_in = stand_in_for(c.nodes, member)) return stand_in;
  if (member.replaces == 0) return 0;
  if (is_newcomer(c, member)) return record_after_entry(member);  // its repair is given up
  return member.id;
}

std::map<NodeId, NodeId> exchanged_roles(const Nodes& nodes, const std::set<NodeId>& spares, std::set<NodeId> others) {
  auto absent = std::ranges::count_if(nodes, [&](const auto& n) {
    return was_replaced(nodes, n.first) && !spares.contains(n.first) && !others.contains(n.first);
  });
  std::erase_if(others, [&](NodeId id) { return !was_replaced(nodes, id); });
  std::map<NodeId, NodeId> exchanged;
  std::vector<NodeId> outside;
  for (const auto& [id, n] : nodes) {
    if (n.replaces == 0 || !spares.contains(id) || was_replaced(nodes, id)) continue;
    if (n.group == kNoGroup) {
      outside.push_back(id);
    } else {
      exchanged[id] = others.erase(n.replaces) != 0 ? n.replaces : NodeId{0};
    }
  }
  // A spare may have replaced another spare, and a replaced node may have stepped in elsewhere.
  for (auto& [spare, replaced] : exchanged) {
    if (replaced == 0 && !others.empty()) replaced = others.extract(others.begin()).value();
    if (replaced == 0) absent--;
  }
  // These are on their way to another group if a replaced node is left over. Otherwise they are free again.
  for (const NodeId id : outside) {
    if (!others.empty()) {
      exchanged[id] = others.extract(others.begin()).value();
    } else if (absent > 0) {
      exchanged[id] = 0;
      absent--;
    }
  }
  return exchanged;
}

std::set<NodeId> spares_of(const Catalog& c) {
  std::set<NodeId> spares, others;
  if (c.config() == nullptr) return spares;
  for (const ConfigNode& n : c.config()->nodes) {
    const auto mark = n.values.find("Spare");
    const bool is_spare = mark != n.values.end() && mark->second == "1";
    (is_spare ? spares : others).insert(n.id);
  }
  if (spares.empty()) return spares;
  for (const auto& [spare, replaced] : exchanged_roles(c.nodes, spares, others)) {
    spares.erase(spare);
    if (replaced != 0) spares.insert(replaced);
  }
  for (const auto& [id, n] : c.nodes) {  // an operator may have put one into a group
    if (n.group != kNoGroup && !was_replaced(c.nodes, id)) spares.erase(id);
  }
  return spares;
}

}  // namespace ndb::meta
