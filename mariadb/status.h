// SHOW STATUS LIKE 'Ndb%' and SHOW ENGINE NDB STATUS.
#pragma once
#include "server.h"

namespace ndb::mariadb {

extern st_mysql_show_var status_variables[];
bool show_status(handlerton* engine, THD* thd, stat_print_fn* print, ha_stat_type type);

}  // namespace ndb::mariadb
