// DROP PARTITION and TRUNCATE PARTITION delete their rows in place.
//
//   writers wait     a scan finds the keys             a failure changes nothing
//   everybody waits  one transaction deletes the rows
//   ================ its durable commit =============
//                    DROP PARTITION changes the definition; a crash before that leaves the partition, empty
//
// Rows that exceed one transaction go in several, with a warning. So do all rows below feature level 10, without locks.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// `partitions`: from named_partitions(). The table stays locked until the statement ends.
// A failure may leave its error in the session.
Failure empty_partitions(TABLE& table, const meta::Table& t, const std::vector<bool>& partitions);

}  // namespace ndb::mariadb
