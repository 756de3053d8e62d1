// What the clients of a cluster are doing, and what its data nodes use.
#pragma once
#include "admin/status.h"
#include "view/usage.h"

namespace ndb::admin {

Result<std::string> read_activity_json(Client& tool, bool brief = false);
Result<view::Activity> read_activity(Client& tool, bool brief = false);
Result<view::Usage> read_usage(Client& tool);
// For its findings. It stays empty if the cluster is NDB's own or has no leader.
Failure add_activity(Client& tool, ClusterStatus* status);

}  // namespace ndb::admin
