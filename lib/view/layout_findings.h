// The zones and hosts whose loss would stop a running cluster.
#pragma once
#include "meta/layout.h"
#include "view/findings.h"

namespace ndb::view {

// `moved`: the groups that these nodes are about to have instead; kNoGroup = none.
meta::Layout layout_of(const ClusterStatus& status, const std::map<NodeId, GroupId>& moved = {});
// Those that only further hosts would cure are no warnings, because nothing is amiss with such a cluster.
void add_layout_findings(const ClusterStatus& status, std::vector<Finding>* found);

}  // namespace ndb::view
