// CREATE TEMPORARY TABLE with ENGINE=NDB. Only one session sees such a table, and it must vanish with a killed server,
// so its rows stay on the server: in InnoDB, or in MyISAM if the server runs without InnoDB.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool is_temporary_path(const char* path);
bool is_temporary_table(const TABLE_SHARE* share);  // or null
::handler* new_temporary_handler(handlerton* engine, TABLE_SHARE* share, MEM_ROOT* root);
int drop_temporary_table(const char* path);

}  // namespace ndb::mariadb
