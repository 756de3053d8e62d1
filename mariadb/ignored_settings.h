// The variables of NDB's own engine that scripts commonly set. They have no effect here, and say so.
#pragma once
#include "server.h"

namespace ndb::mariadb::settings {

std::vector<st_mysql_sys_var*> ignored_variables();

}  // namespace ndb::mariadb::settings
