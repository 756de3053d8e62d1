// Whether a commit waits for the disks. ndb_durable says so. With ndb_durable_like_innodb, it follows
// innodb_flush_log_at_trx_commit in each scope in which nobody has set it.
#pragma once
#include "server.h"

namespace ndb::mariadb::durability {

std::vector<st_mysql_sys_var*> variables();
void start();           // once all plugins have their variables
void follow(THD* thd);  // before a statement, which may read ndb_durable
bool is_wanted(THD* thd);
void flush();  // FLUSH ENGINE LOGS: all earlier commits become durable, or it warns

}  // namespace ndb::mariadb::durability
