// What the SQL servers share under the name of a table (objects/store.h). A client that may not read it passes.
#pragma once
#include "client/cluster.h"
#include "meta/command.h"

namespace ndb::sql {

Failure check_is_no_view(client::Cluster& cluster, const meta::Table& new_table);
// As in MariaDB, a table with triggers cannot leave its database either.
Failure check_new_name(client::Cluster& cluster, const meta::Table& t, const meta::AlterTable& rename);
// After DROP DATABASE. An SQL server that runs does the same. One that starts later could not tell the views, routines
// and events from those of a new database with that name.
Failure remove_objects_of(client::Cluster& cluster, const std::string& database);

}  // namespace ndb::sql
