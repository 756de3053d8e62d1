// Whether a commit waits for the disks. ndb_durable says so. In each scope in which nobody has set it, it follows
// innodb_flush_log_at_trx_commit, unless an option has turned ndb_durable_like_innodb off.
#pragma once
#include "server.h"

namespace ndb::mariadb::durability {

std::vector<st_mysql_sys_var*> variables();
void start();           // once all plugins have their variables
void follow(THD* thd);  // before a statement, which may read ndb_durable
bool is_wanted(THD* thd);
void flush();  // FLUSH ENGINE LOGS: all earlier commits become durable, or it warns

}  // namespace ndb::mariadb::durability
