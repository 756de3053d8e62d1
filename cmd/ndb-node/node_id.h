// The id of a data node that was started without one.
//
// A management server gives out the free ids of the caller's host, the lowest first, and reserves each until its node
// connects. So nodes that start at once get different ones. The node prefers an id whose files it has, and passes over
// one whose files a running process holds: a server that has just started may not know that process yet.
#pragma once
#include "program.h"

namespace ndb::node_program {

// The reservation ends with this process and its children, if not earlier.
Result<NodeId> obtain_node_id(const admin::ConnectString& servers, const Options& o);

}  // namespace ndb::node_program
