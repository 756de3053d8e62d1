// The order of rows with equal values in an ordered index (docs/decisions/0055-key-order.md).
//
// An index has two ids, which differ in OrderedIndex::kByKey, and each names one order. The catalog shows the id that
// Table::ties asks for. Clients before feature level 11 see only the other one.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

// The columns of the primary key that the index does not hold in full, in key order.
std::vector<OrderedIndex::Part> key_suffix(const OrderedIndex& index, const std::vector<std::uint16_t>& primary_key);
// Its id in key order. An index that holds the whole key has no ties, and so only one id.
std::uint64_t id_by_key(const Table& t, const OrderedIndex& index);
void settle_index_ids(Table* t);  // as Table::ties says
bool needs_conversion(const Table& t);

}  // namespace ndb::meta
