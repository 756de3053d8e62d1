// Makes the general collations of MySQL 8, such as utf8mb4_0900_ai_ci, other names of their nearest ones here.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// Both REQUIRE: no session runs.
void add_mysql_collations();
void remove_mysql_collations();

void note_replaced_collation(THD* thd);  // after a statement

}  // namespace ndb::mariadb
