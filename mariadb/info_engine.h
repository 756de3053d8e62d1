// The database ndbinfo (info/tables.h). As in NDB, its tables are views, over read-only tables of an engine of their
// own that no list shows: `nodes` over `ndb$nodes`. So a dump of all databases holds no rows of it, and loads again.
#pragma once
#include "server.h"

namespace ndb::mariadb {

int start_info_engine(void* handle);  // also writes the folder with the views

}  // namespace ndb::mariadb
