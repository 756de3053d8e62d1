// A statement that needs its table open takes its lock on the other servers before MariaDB settles on the table's
// definition. If another server's change comes first, the statement can then still open the table anew.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

Failure lock_before_opening(THD* thd, const TABLE_SHARE& share, const meta::Table& t);  // nothing, for most statements
bool has_early_lock(THD* thd);
// MariaDB is about to let go of its own locks. Another session could take them, and then wait for this one.
void drop_early_lock(THD* thd);

}  // namespace ndb::mariadb
