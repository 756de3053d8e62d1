#include "view/layout_findings.h"

namespace ndb::view {

meta::Layout layout_of(const ClusterStatus& status, const std::map<NodeId, GroupId>& moved) {
  std::vector<meta::Layout::Server> servers;
  for (const NodeStatus& n : status.nodes) {
    if (n.type == "api" || n.disabled) continue;
    const GroupId group = moved.contains(n.id) ? moved.at(n.id) : n.group.value_or(kNoGroup);
    servers.push_back({n.id, n.host, n.zone, group});
  }
  return meta::Layout(std::move(servers));
}

void add_layout_findings(const ClusterStatus& status, std::vector<Finding>* found) {
  if (status.stock || !status.started) return;
  std::set<NodeId> voters;
  std::map<NodeId, GroupId> dispensable;
  for (const NodeStatus& n : status.nodes) {
    if (n.vote) voters.insert(n.id);
    const ClusterStatus::Group* group = status.group(n.group.value_or(kNoGroup));
    if (group != nullptr && group->spare) dispensable[n.id] = kNoGroup;
  }
  for (const meta::SinglePoint& point : layout_of(status, dispensable).single_points(voters))
    found->push_back(
        {point.is_avoidable ? Severity::warning : Severity::info, 0, point.sentence(), point.advice(), true});
}

}  // namespace ndb::view
