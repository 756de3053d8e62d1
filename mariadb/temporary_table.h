// CREATE TEMPORARY TABLE with ENGINE=NDB. Only one session sees such a table, and it must vanish with a killed server,
// so its rows stay on the server: in InnoDB, or in MyISAM if the server runs without InnoDB. MariaDB gets that engine's
// own handler, because it reads a handler's data members, which no wrapper can keep in step.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool is_temporary_path(const char* path);
bool is_temporary_table(const TABLE_SHARE* share);        // or null
Failure check_temporary_table(const TABLE_SHARE& share);  // whether the local engine can store it
::handler* new_temporary_handler(TABLE_SHARE* share, MEM_ROOT* root);
int drop_temporary_table(const char* path);

}  // namespace ndb::mariadb
