// Which spare can step in for a member. `ndb-converge`, the findings and the metrics all ask here.
//
// A spare must have room for the rows, and be in a zone that the other living members lack. Otherwise the outage of one
// zone would use up all spares.
#pragma once
#include <map>

#include "view/findings.h"

namespace ndb::view {

bool is_ready_spare(const NodeStatus& node);

// The smallest one that keeps the group's capacity, else the largest; one that keeps failing comes last. `bytes`: of
// the group's rows.
Result<NodeId> choose_spare(const ClusterStatus& status, const NodeStatus& member, std::uint64_t bytes);

// What would happen if any one member failed now. Groups that are changing or do not serve are not judged.
struct SpareCover {
  struct Gap {  // no spare could replace these members
    std::vector<NodeId> members;
    Failure why;
    bool is_serious = false;  // not just the zones of a cluster with fewer spares than zones
  };
  std::map<GroupId, Gap> gaps;
  std::map<NodeId, Failure> useless;  // the ready spares that could replace no member
};
SpareCover spare_cover(const ClusterStatus& status);

void add_spare_findings(const ClusterStatus& status, std::vector<Finding>* found);

}  // namespace ndb::view
