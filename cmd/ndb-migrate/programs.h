// The programs that read the servers for a move.
#pragma once
#include "server.h"

namespace ndb::migrate {

// Runs ndb-size, which scans every table.
Survey survey_database(Server& source, const std::string& database);
// Loads the output of mariadb-dump, without events, and returns the GTID position of its snapshot.
std::string copy_by_dump(Server& source, Server& target, const std::string& database);
// Runs ndb-compare, and throws Obstacle unless it finds both equal. No filter of a replica passes exactly the
// statements of one database, and nothing keeps other writers from the target.
void compare_database(Server& source, Server& target, const std::string& database);

}  // namespace ndb::migrate
