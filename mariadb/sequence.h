// Sequences that all servers draw from in one order. The cluster's row holds what a single server has in memory.
//
// MariaDB chooses a value before it tells the engine. So a statement that may draw always has its next value reserved,
// and MariaDB believes that nothing is cached: each NEXTVAL writes the row, and the engine then installs the following
// value. At the end of the statement, unused values go back, unless another server has drawn meanwhile.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

void add_sequence_state(meta::Table* t);  // behind the columns that MariaDB knows
::handler* new_sequence_handler(handlerton* engine, TABLE_SHARE* share, MEM_ROOT* root);
Failure sequence_cannot_be_altered();

}  // namespace ndb::mariadb
