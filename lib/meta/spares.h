// Spares that have stepped in for failed members. The configuration does not change when that happens, so whoever reads
// one asks here which of its roles are exchanged.
//
// Node::replaces names the node itself if it has stepped in, but has left that group since, or if the node that it
// replaced has returned to the group as a spare.
#pragma once
#include <map>
#include <set>

#include "meta/catalog.h"

namespace ndb::meta {

using Nodes = std::map<NodeId, Node>;

// The member of its group that has stepped in for this one; 0 = none.
NodeId stand_in_for(const Nodes& nodes, const Node& member);

// Node::replaces for a member that leaves its group, and for a node that enters one without replacing anybody.
NodeId record_after_exit(const Catalog& c, const Node& member);
inline NodeId record_after_entry(const Node& node) { return node.replaces == node.id ? node.id : NodeId{0}; }

// For each of `spares` that has stepped in, the replaced node among `others` that takes its role; 0 = there is none.
std::map<NodeId, NodeId> exchanged_roles(const Nodes& nodes, const std::set<NodeId>& spares, std::set<NodeId> others);

// The spares of the present configuration, with the roles exchanged.
std::set<NodeId> spares_of(const Catalog& c);

}  // namespace ndb::meta
