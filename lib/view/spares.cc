#include "view/spares.h"

#include "base/text.h"

namespace ndb::view {

bool is_ready_spare(const NodeStatus& node) { return node.spare && !node.group && node.serves() && !node.stopping; }

void add_spare_findings(const ClusterStatus& status, std::vector<Finding>* found) {
  for (const NodeStatus& n : status.nodes) {
    const NodeStatus* failed = n.group ? status.node(n.replaces) : nullptr;
    if (failed == nullptr || !failed->spare) continue;
    found->push_back({Severity::info, n.id,
                      fmt::format("spare {} has stepped in for node {} in node group {}", n.id, failed->id, *n.group),
                      fmt::format("node {} is a spare whenever it runs", failed->id), true});
  }
  if (std::ranges::none_of(status.nodes, &NodeStatus::spare) || std::ranges::any_of(status.nodes, is_ready_spare))
    return;
  found->push_back({Severity::warning, 0, "no spare is left", "start one, or add a data node with Spare=true"});
}

}  // namespace ndb::view
