// A partition as a table of its own. MariaDB's functions for this take the handler for that of its partition engine.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// Whether `table` can take the place of a partition; if not, the session has the error. `partition`: null = a new one.
Failure check_defined_as_partition(TABLE& table, TABLE& partitioned, partition_element* partition);
// The definition of a table for the rows of one partition, under the name of `old`.
Result<meta::Table> without_partitions(TABLE& partitioned, const meta::Table& old);

}  // namespace ndb::mariadb
