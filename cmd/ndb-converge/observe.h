// Reads the state that the planner works on.
#pragma once
#include "admin/converge/model.h"
#include "cli/tool.h"

namespace ndb::cli {

// Nodes, groups and configuration, all of one generation: enough for a repair. Fails unless the cluster serves.
Result<converge::State> read_members(Tool& tool);
// Also the restarts that are due, and whether the rows are spread.
Result<converge::State> read_state(Tool& tool);
converge::Grain read_grain(Tool& tool, const ClusterStatus& status);  // as far as the server can tell

}  // namespace ndb::cli
