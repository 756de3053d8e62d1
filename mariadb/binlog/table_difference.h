// The ALTER TABLE statements that lead from one definition to another.
#pragma once
#include "server.h"

#include "table_clauses.h"

namespace ndb::mariadb {

// What follows the table's name in each statement.
std::vector<std::string> alterations_between(const TableClauses& from, const TableClauses& to);

}  // namespace ndb::mariadb
