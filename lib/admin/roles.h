// The real roles of a cluster's nodes, for config/roles.h.
#pragma once
#include "admin/config.h"
#include "meta/spares.h"

namespace ndb::admin {

meta::Nodes roles_in(const ClusterStatus& status);
// Empty, unless `stored` is the present generation of a running cluster of ours.
meta::Nodes read_roles(Client& tool, const StoredConfig& stored);
// With the real roles, as far as they are known.
config::Config read_real_config(Client& tool, const StoredConfig& present);

}  // namespace ndb::admin
