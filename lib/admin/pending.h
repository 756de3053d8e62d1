// Restarts that are due because of changes of the configuration.
#pragma once
#include <map>
#include <string>

#include "admin/status.h"

namespace ndb::admin {

struct PendingRestart {
  bool initial = false;  // with --initial
  std::string why;       // parameters
};
// By node. Fails when a change requires a stop of the whole cluster. `status`: a fresh one.
Result<std::map<NodeId, PendingRestart>> pending_restarts(Client& tool, const ClusterStatus& status);

}  // namespace ndb::admin
