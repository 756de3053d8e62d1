// This server's process and data directory, for lib/objects.
#pragma once
#include "server.h"

#include "objects/surroundings.h"

namespace ndb::mariadb {

objects::Home& object_home();

}  // namespace ndb::mariadb
