// How many of a table's rows pass the conditions of a large join.
//
// Without histograms, MariaDB estimates only conditions on indexed columns, and so overlooks the small table with which
// a join should begin. The engine tests the other conditions on a sample, and reports the table as that much smaller.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

ha_rows rows_in_join(const Binding& binding, ha_rows all);  // `all`, unless MariaDB is planning such a join

}  // namespace ndb::mariadb
