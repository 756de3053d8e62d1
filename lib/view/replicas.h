// How node groups differ from NoOfReplicas, and what an operator can do about it.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "view/status.h"

namespace ndb::view {

// "node group 0 has 1 member, NoOfReplicas is 2"; empty when it has as many.
std::string replica_difference(const ClusterStatus& s, const ClusterStatus::Group& g);
// The steps that give every group NoOfReplicas members; most are commands. `wishes`: NodeGroup of the configuration.
std::vector<std::string> replica_steps(const ClusterStatus& s, const std::map<NodeId, GroupId>& wishes = {});
// The next command for this group.
std::string replica_advice(const ClusterStatus& s, GroupId group);
// Whether the machine of a node that is in no group can be switched off, and what goes with it.
std::string departure_sentence(const NodeStatus& n);

}  // namespace ndb::view
