// A row in the hidden table of a unique index has the indexed values, and then the rest of its row's primary key.
#pragma once
#include "store/row.h"

namespace ndb::store {

// The values of that primary key, as views of `row`. `shape`: of the hidden table.
std::vector<Value> primary_key_in(const meta::Table& table, const meta::UniqueIndex& index, const RowShape& shape,
                                  Bytes row);

}  // namespace ndb::store
