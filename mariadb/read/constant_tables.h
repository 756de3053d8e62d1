// MariaDB reads the constant tables of a join one by one while it plans. Their rows can share a round trip.
#pragma once
#include "server.h"

#include "handler/transaction.h"

namespace ndb::mariadb {

// Announces the rows of the join's other tables whose whole primary keys the statement spells out. They leave with the
// next read of the transaction's snapshot.
void expect_other_constant_tables(const TABLE& table, handler::Transaction& x);

}  // namespace ndb::mariadb
