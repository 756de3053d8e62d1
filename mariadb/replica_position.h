// A replica that applies a binary log to NDB tables stores its GTID position in the same transactions, so a crash
// cannot separate the two (docs/decisions/0040-sql-servers-after-a-crash.md).
//
// Each replica has a table of its own in the database `mysql`. The file `ndb_replica` in its data directory names it.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

// Call it before a thread of the replica uses an NDB table. The replica stops if that fails.
Failure keep_position_in_cluster(THD* thd);

// MariaDB takes its position from all tables of `mysql` that have a fitting name.
bool looks_for_position(THD* thd, const std::string& database);  // that is why it lists this database
Failure check_position_is_readable(THD* thd);                    // else it would go on from an old one
bool is_position_of_another_server(const std::string& table);

}  // namespace ndb::mariadb
