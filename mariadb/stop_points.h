// Named points in a change of definitions, at which a test can hold a statement or make it fail.
//
//   SET GLOBAL ndb_pause_at = 'change.committed'    statements wait there until it has another value, or until KILL
//   SET GLOBAL ndb_fail_at = 'change.before_commit'
//
// Both variables are global, so only an administrator can set them, and they reach the threads of a replica.
#pragma once
#include "server.h"

#include <span>

namespace ndb::mariadb {

// REQUIRES: stop_points.cc lists the point. Work outside a statement passes a null `thd`, and never stops.
Failure stop_point(THD* thd, std::string_view point);
void pause_point(THD* thd, std::string_view point);  // where the statement cannot fail

std::span<st_mysql_sys_var* const> stop_point_variables();

}  // namespace ndb::mariadb
