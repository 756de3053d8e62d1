// A transaction that goes on after a missing parent has refused its row relies on that absence, so it has to lock it.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

// Shares the locks of all parents that the row names, whether or not they exist. REQUIRES: x.locks_ranges().
Failure lock_parents(Transaction& x, const client::Table& child, Bytes image);

}  // namespace ndb::handler
