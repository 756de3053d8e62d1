// information_schema.NDB_OBJECTS: the server's objects and accounts, and whether each is shared.
#pragma once
#include "server.h"

namespace ndb::mariadb {

int start_object_list(void* handle);

}  // namespace ndb::mariadb
