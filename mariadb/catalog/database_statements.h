// CREATE, ALTER and DROP DATABASE in the cluster.
//
// MariaDB makes the first two without the engine. They are undone if the cluster refuses them, and take effect later
// if it is away (backlog.h). A late DROP could destroy what others have stored meanwhile, so that fails instead.
#pragma once
#include "server.h"

#include "meta/databases.h"

namespace ndb::mariadb {

meta::Database local_database(THD* thd, const std::string& name);  // with the options that it has on this server

// Call it after any statement, once or more often. It acts on a CREATE or ALTER DATABASE that has succeeded,
// unless the database is local.
void publish_defined_database(THD* thd);
// ndb_share_existing: shares a database and its local objects.
int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value);
// Call it when MariaDB lists the tables of a database. A DROP DATABASE commits there, with all of the cluster's
// tables, because MariaDB has removed nothing yet and still takes an error.
Failure drop_database_first(THD* thd, const std::string& name);
void drop_database(handlerton* engine, char* path);

}  // namespace ndb::mariadb
