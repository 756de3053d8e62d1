// Look-ups (client/reads/lookups.h) that lock what a cursor would lock for each key, in a few round trips for all of
// them.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

// Only primary keys wait as `locking` says. Any other key stays unanswered if another transaction is in its way, and
// so may the keys behind it; its owner then reads each alone.
// The rows are whole, and may lack the transaction's own writes.
Result<std::vector<client::Lookups::Rows>> lock_and_look_up(Transaction& x, const client::Table& table,
                                                            const client::Lookups& lookups,
                                                            std::span<const std::string> keys, Locking locking);

}  // namespace ndb::handler
