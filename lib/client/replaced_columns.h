// A Table outlasts the drop of a column: it reads blanks there, and what it writes there is discarded. But once another
// column has that name, its owner would take the one for the other.
#pragma once
#include "client/cluster.h"
#include "client/machine.h"

namespace ndb::client {

// no_such_table, as after a rebuild that has dropped a column, if the machine's catalog shows such a column.
Failure check_replaced_columns(const Table& t, const ClientMachine& m);

}  // namespace ndb::client
