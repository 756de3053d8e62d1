// The rivals of a row are the other rows that have one of its values in a unique index.
#pragma once
#include <set>
#include <string>

#include "handler/transaction.h"

namespace ndb::handler {

// Adds the keys of its rivals in one index. A missing rival cannot be locked: at the end the index decides.
Failure find_rivals(Transaction& x, const client::Table& table, std::size_t index, Bytes image, client::Lock lock,
                    std::set<std::string>* rivals);
// The first unique index in which the row has a rival. Nothing is locked.
std::optional<std::size_t> violated_index(Transaction& x, const client::Table& table, Bytes image);
// A violation with the name of the index, if it can still be determined: by this row, or by the transaction's first.
Failure with_index(Transaction& x, const client::Table& table, Failure f, Bytes image = {});

}  // namespace ndb::handler
