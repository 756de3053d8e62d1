// What `check` and `why` say about spares.
#pragma once
#include "view/findings.h"

namespace ndb::view {

bool is_ready_spare(const NodeStatus& node);
void add_spare_findings(const ClusterStatus& status, std::vector<Finding>* found);

}  // namespace ndb::view
