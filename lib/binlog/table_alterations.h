// The ALTER TABLE statements by which a replica gets from one definition to another.
#pragma once
#include "binlog/table_clauses.h"

namespace ndb::binlog {

// What follows the table's name in each statement.
std::vector<std::string> alterations_between(const TableClauses& from, const TableClauses& to);

}  // namespace ndb::binlog
