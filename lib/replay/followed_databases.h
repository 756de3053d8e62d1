// The databases of a cluster that follows another one. Like tables, they stay when the source drops them.
#pragma once
#include "admin/client.h"
#include "client/cluster.h"

namespace ndb::apply {

// Creates the database if it is missing. With `alters`, an existing one gets its collation.
Failure follow_database(admin::Client& tool, client::Cluster& cluster, const meta::Database& source, bool alters);
// Provides the database of the source's table. With `moves`, a table that has its name elsewhere goes there.
Failure follow_place(admin::Client& tool, client::Cluster& cluster, const meta::Table& source, bool moves);

}  // namespace ndb::apply
