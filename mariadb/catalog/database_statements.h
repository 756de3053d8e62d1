// CREATE, ALTER and DROP DATABASE in the cluster.
//
// MariaDB makes the first two without the engine. They are undone if the cluster refuses them, and take effect later
// if it is away (backlog.h). A late DROP could destroy what others have stored meanwhile, so that fails instead.
#pragma once
#include "server.h"

#include "meta/databases.h"

namespace ndb::mariadb {

meta::Database local_database(THD* thd, const std::string& name);  // with the options that it has on this server

// Call it after any statement, once or more often. It acts on a CREATE or ALTER DATABASE that has succeeded.
void publish_defined_database(THD* thd);
// Call it before a statement creates an object that is to be shared. It warns if the database stays in the backlog.
void publish_database_of_new_object(THD* thd, const std::string& name);
// Call it when MariaDB lists the tables of a database. A DROP DATABASE commits there, with all of the cluster's
// tables, because MariaDB has removed nothing yet and still takes an error.
Failure drop_database_first(THD* thd, const std::string& name);
void drop_database(handlerton* engine, char* path);

}  // namespace ndb::mariadb
