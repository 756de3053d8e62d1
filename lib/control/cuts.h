// Data nodes that reach the leader, but not each other. Transactions between them would wait for ever, and hold up the
// epochs of the whole cluster. So the leader gives some of them up.
#pragma once
#include <set>
#include <span>
#include <vector>

#include "base/ids.h"

namespace ndb::control {

struct Hearing {  // of a node in sync
  NodeId node = 0;
  GroupId group = kNoGroup;
  std::span<const NodeId> awaited;  // the nodes in sync among them are those that it does not hear
};

// Nodes without which all others hear each other. Every group keeps a member; if that is impossible, only the cuts
// within groups count. Nodes with fewer cuts stay first, then those with lower ids.
std::set<NodeId> nodes_to_give_up(const std::vector<Hearing>& all);

}  // namespace ndb::control
