// Warns when a change leaves all replicas of a node group in one zone, or on one host.
#pragma once
#include "cli/tool.h"

namespace ndb::cli {

// `moved`: the groups that these nodes have after the change; kNoGroup = none. Only `changed` groups are judged.
void warn_of_layout(Tool& tool, const std::vector<GroupId>& changed, const std::map<NodeId, GroupId>& moved);

}  // namespace ndb::cli
