// The tables and routines that the definition of a view, a routine or an event names.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "object_name.h"

namespace ndb::mariadb {

ObjectNames routines_in(const HASH& used);  // of a statement or a stored program
std::vector<TableName> tables_in(THD* thd, sp_head& program);

// The local tables and objects that keep it on this server. Empty if it uses a table that the cluster has or may get.
ObjectNames ties_of(THD* thd, sp_head& program);
ObjectNames ties_of(const TABLE_LIST* tables_of_view);

}  // namespace ndb::mariadb
