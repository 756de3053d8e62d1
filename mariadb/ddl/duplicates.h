// Finds the value that keeps a table from getting a unique key. The cluster's job names only the rows that have it.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

// Gives the session error 1062 and returns true, if two rows of `old` would be equal in a unique key of `altered`.
bool report_duplicate(TABLE& old, const TableName& name, TABLE& altered, const Alter_info& statement);

}  // namespace ndb::mariadb
