// The tables and routines that a statement or a stored program names.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "object_name.h"

namespace ndb::mariadb {

ObjectNames routines_in(const HASH& used);  // of a statement or a stored program
std::vector<TableName> tables_in(THD* thd, sp_head& program);

}  // namespace ndb::mariadb
