// Clients that harm others: a transaction that blocks, a snapshot that holds much memory, a fragment with most load.
#pragma once
#include "view/findings.h"

namespace ndb::view {

void add_activity_findings(const ClusterStatus& status, std::vector<Finding>* found);

}  // namespace ndb::view
