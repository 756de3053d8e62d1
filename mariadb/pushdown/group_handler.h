// Gives MariaDB the groups that the data nodes have computed (group_query.h), in the order of ORDER BY. MariaDB
// evaluates the expressions over them, HAVING and LIMIT.
//
// The data nodes are asked while MariaDB optimises the SELECT, because that is the last moment at which it can still
// read the rows instead.
#pragma once
#include "server.h"

namespace ndb::mariadb {

group_by_handler* create_group_handler(THD* thd, Query* query);  // null: MariaDB reads the rows

}  // namespace ndb::mariadb
