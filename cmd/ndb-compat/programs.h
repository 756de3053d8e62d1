// The programs of NDB Cluster that are no link to a hyphenated tool. Each reads ndb_arguments(), and returns the exit
// status that NDB's program has.
#pragma once
#include <memory>
#include <string>

#include "cli/ndb_names.h"
#include "cli/tool.h"
#include "client/cluster.h"

namespace ndb::cli {

int run_waiter(Tool& tool);
int run_import(Tool& tool);
int run_desc(Tool& tool, client::Cluster& cluster);
int run_show_tables(Tool& tool, client::Cluster& cluster);
int run_select_all(Tool& tool, client::Cluster& cluster);
int run_select_count(Tool& tool, client::Cluster& cluster);

// The name that tools know a table of this database by.
std::string table_in(const std::string& database, const std::string& table);
// A table of the database that --database names. Error::no_such_table: there is none.
Result<client::Table> named_table(client::Cluster& cluster, const std::string& name);
std::string database_of(const meta::Table& table);

}  // namespace ndb::cli
