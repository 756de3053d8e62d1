// Restarts that are due because of changes of the configuration.
#pragma once
#include <map>
#include <string>

#include "admin/status.h"
#include "cli/tool.h"

namespace ndb::cli {

struct PendingRestart {
  bool initial = false;  // with --initial
  std::string why;       // parameters
};
// By node. Fails when a change requires a stop of the whole cluster. `status`: a fresh one.
Result<std::map<NodeId, PendingRestart>> pending_restarts(Tool& tool, const ClusterStatus& status);

}  // namespace ndb::cli
