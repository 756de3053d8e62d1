// Keeps the engine in a running server. Without it, the cluster's tables would seem not to exist, and local ones could
// take their names.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// Stops an UNINSTALL of ha_ndb.so, or of any of its plugins but the rewriter. Call it when a statement locks a system
// table for writing.
void refuse_to_uninstall(THD* thd);

}  // namespace ndb::mariadb
