// Keeps MariaDB from two plans that lose rows with any engine, and to which this engine's estimates lead more often.
//
// MariaDB refills a LATERAL DERIVED table whenever it begins to read a certain earlier table. If that one is inside a
// nested outer join without a match, MariaDB never reaches it, and the derived table keeps the rows of another key.
//
// A semi-join may remove duplicates by the positions of the outer rows. A refilled table uses its positions again, so
// its rows pass for duplicates of earlier ones.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// Call it while MariaDB plans the SELECT that reads this table.
void avoid_stale_lateral_table(const TABLE& table);

}  // namespace ndb::mariadb
