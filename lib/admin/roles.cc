#include "admin/roles.h"

#include "config/roles.h"

namespace ndb::admin {

meta::Nodes roles_in(const ClusterStatus& status) {
  meta::Nodes nodes;
  for (const NodeStatus& n : status.nodes) {
    if (!n.data()) continue;
    meta::Node& node = nodes[n.id];
    node.id = n.id;
    node.group = n.group.value_or(kNoGroup);
    node.replaces = n.replaces;
  }
  return nodes;
}

meta::Nodes read_roles(Client& tool, const StoredConfig& stored) {
  if (stored.stock()) return {};
  const auto status = read_status(tool);
  if (!status || status->leader == 0 || status->generation != stored.generation) return {};
  return roles_in(*status);
}

config::Config read_real_config(Client& tool, const StoredConfig& present) {
  return config::with_real_roles(present.config, read_roles(tool, present));
}

}  // namespace ndb::admin
