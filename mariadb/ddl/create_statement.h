// A table of the catalog in MariaDB's dialect, for a table that another front end has created or altered.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// Without foreign keys and checks: the cluster keeps and tests them.
std::string create_statement(const meta::Table& t);

}  // namespace ndb::mariadb
