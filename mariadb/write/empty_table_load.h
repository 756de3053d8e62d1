// Lets a LOAD DATA commit in parts, by the steps of meta/loads.h.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

// Locks the table until the statement ends. Its committed rows then stay only if the statement has succeeded.
// Refuses a load that emptying the table would not undo. The session may have the error of a failure already.
// REQUIRES: the statement has committed nothing.
Failure begin_load_into_empty_table(Binding& binding);

}  // namespace ndb::mariadb
