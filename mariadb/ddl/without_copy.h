// MariaDB cannot copy a table below feature level 10, or if key_columns.h cannot permit it. The cluster then makes
// the change online if that gives the copy's result for the table's rows, since release 1.1 has accepted such changes.
#pragma once
#include "server.h"

#include "alteration.h"

namespace ndb::mariadb {

// Fails with MariaDB's own error for a row, or because the cluster would store another value. Warns that it cannot test
// what others write meanwhile. REQUIRES: the alteration has no obstacle.
Failure test_rows_instead_of_copy(TABLE& old, TABLE& altered, const Alter_info& statement,
                                  const Alteration& alteration);

// Those of Alteration::postponed_keys(), after the rest of the change.
Failure add_postponed_keys(THD* thd, const Alteration& alteration);

}  // namespace ndb::mariadb
