// Makes NDB another name of the engine NDBCLUSTER.
//
// MariaDB finds an engine by the name of its plugin, has a fixed list of aliases, and compares engines by the addresses
// of their handlertons. So the plugin `ndb` gets the handlerton of `ndbcluster`, and its own stays unused.
//
// The price: what MariaDB asks of every engine's plugin in turn, it asks of this engine twice.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// At the start of each of the two plugins, in either order. `own`: the handlerton that MariaDB has made for it.
void start_alias(handlerton* own);
void start_aliased_engine();
// At the end of each. MariaDB then frees the handlerton that the plugin has had, so the other must get the unused one.
void stop_alias();
void stop_aliased_engine();

}  // namespace ndb::mariadb
