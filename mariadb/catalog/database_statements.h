// CREATE, ALTER and DROP DATABASE in the cluster.
//
// No engine can refuse the first two, so they take effect later if they must (backlog.h). A late DROP could destroy
// what others have stored meanwhile, so that statement fails instead.
#pragma once
#include "server.h"

#include "meta/databases.h"

namespace ndb::mariadb {

meta::Database local_database(THD* thd, const std::string& name);  // with the options that it has on this server

// Call it after any statement, once or more often. It acts on a CREATE or ALTER DATABASE that has succeeded.
void publish_defined_database(THD* thd);
// Call it when MariaDB lists the tables of a database. That is the last chance to refuse a DROP DATABASE.
Failure check_database_can_go(THD* thd, const std::string& name);
void drop_database(handlerton* engine, char* path);

}  // namespace ndb::mariadb
