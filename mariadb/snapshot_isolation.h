// Whether innodb_snapshot_isolation applies to a statement. A value that somebody has chosen always does. So does
// MariaDB 11.8's default, ON, unless an option has turned ndb_snapshot_isolation_like_innodb off.
#pragma once
#include "server.h"

#include "handler/transaction.h"

namespace ndb::mariadb::snapshot_isolation {

std::vector<st_mysql_sys_var*> variables();
void note_assignment(THD* thd);  // after a statement
Failure begin_statement(THD* thd, handler::Transaction& x);
int report_conflict(THD* thd, const Failure& conflict);

}  // namespace ndb::mariadb::snapshot_isolation
