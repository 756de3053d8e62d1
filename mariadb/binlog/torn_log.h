// A crash can leave part of a group at the end of a log file. MariaDB's recovery forgets its GTID but leaves its bytes,
// at which replicas stop.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// REQUIRES: the starting server has recovered, has opened its new file, and has logged nothing yet.
Failure cut_torn_group();

}  // namespace ndb::mariadb
