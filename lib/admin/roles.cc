#include "admin/roles.h"

#include "config/roles.h"

namespace ndb::admin {

namespace {

meta::Nodes read_roles_from_level(Client& tool, const StoredConfig& stored, std::uint8_t level) {
  if (stored.stock()) return {};
  const auto status = read_status(tool);
  if (!status || status->leader == 0) return {};
  if (status->generation != stored.generation || status->feature_level < level) return {};
  return roles_in(*status);
}

}  // namespace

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

meta::Nodes read_roles(Client& tool, const StoredConfig& stored) { return read_roles_from_level(tool, stored, 0); }

config::Config read_real_config(Client& tool, const StoredConfig& present) {
  return config::with_real_roles(present.config, read_roles_from_level(tool, present, meta::kLevelWithSpares));
}

}  // namespace ndb::admin
