// LOCK TABLES takes its lock on the other servers before MariaDB settles on the definitions. If another server's change
// comes first, the statement can then still open its tables anew.
#pragma once
#include "server.h"

namespace ndb::mariadb {

Failure lock_before_opening(THD* thd);  // nothing, for other statements
bool has_early_lock(THD* thd);
// MariaDB is about to let go of its own locks. Another session could take them, and then wait for this one.
void drop_early_lock(THD* thd);

}  // namespace ndb::mariadb
