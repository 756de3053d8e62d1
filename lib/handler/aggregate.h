// Aggregates for an SQL engine, which uses them only where their result is that of reading the rows.
#pragma once
#include "client/reads/aggregate.h"
#include "handler/transaction.h"

namespace ndb::handler {

// Whether the data nodes can aggregate the rows that a read without locks would see. They know no own writes.
bool may_aggregate(Transaction& x, const client::Table& table);

// The same if the own writes are few beside so many `rows` to read. The client then adds them to the nodes' result.
bool may_aggregate_with_own_rows(Transaction& x, const client::Table& table, double rows);

// The rows that a read without locks would see. REQUIRES: no own writes, or may_aggregate_with_own_rows().
Result<std::uint64_t> count_visible_rows(Transaction& x, const client::Table& table);

// REQUIRES: may_aggregate(), or may_aggregate_with_own_rows() and a filter that implies the range.
// Nothing: the engine has to read the rows after all. The groups may be too many, or have
// other spellings, between which the order of the rows would choose; an expression may be undecided; or the table has
// changed.
Result<std::optional<client::Aggregates>> try_aggregate(Transaction& x, const client::Table& table,
                                                        client::AggregateOptions options);

}  // namespace ndb::handler
