// FLUSH TABLES WITH READ LOCK and BACKUP STAGE for all writers. MariaDB tells no engine of these locks, so the session
// takes the cluster's lock after its statement, and before the answer.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void follow_read_lock(THD* thd);  // after every command

}  // namespace ndb::mariadb
