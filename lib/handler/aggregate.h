// Aggregates for an SQL engine, which uses them only where their result is that of reading the rows.
#pragma once
#include "client/reads/aggregate.h"
#include "handler/transaction.h"

namespace ndb::handler {

// Whether the data nodes can aggregate the rows that a read without locks would see. They know no own writes.
bool may_aggregate(Transaction& x, const client::Table& table);

// REQUIRES: may_aggregate(). Nothing: the engine has to read the rows after all. The groups may be too many, or have
// other spellings, between which the order of the rows would choose; an expression may be undecided; or the table has
// changed.
Result<std::optional<client::Aggregates>> try_aggregate(Transaction& x, const client::Table& table,
                                                        client::AggregateOptions options);

}  // namespace ndb::handler
