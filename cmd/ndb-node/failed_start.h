// A node that ends before it has made its links tells the management servers why. Otherwise only its own log would say
// so, and whoever has restarted it would wait in vain.
#pragma once
#include "admin/connect.h"

namespace ndb::node_program {

// Tries each server once.
void report_failed_start(const admin::ConnectString& servers, NodeId id, const Failure& failure);

}  // namespace ndb::node_program
