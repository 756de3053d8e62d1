// Which columns a foreign key may join, and how it compares them.
//
// A *numbered* key joins ENUM and SET columns by the numbers of their members, as InnoDB does. Other keys compare the
// texts, which the rows store. The choice must stay with a key, because its rows would otherwise get other parents.
// An internal index of the child records it: it has the key's columns and the name "$numbered N$order". Every release
// can read such a definition, but data nodes understand it only from feature level 12 on.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

// Equal values of the two columns are equal as store::Value, and this feature level allows the pair.
bool comparable(const Column& a, const Column& b, std::uint8_t level);

bool is_numbered(const Table& child, const ForeignKey& key);
void make_numbered(Table* child, const ForeignKey& key);
// Whether both are ENUM or SET columns, and a number means different texts in them.
bool members_conflict(const Column& a, const Column& b);

}  // namespace ndb::meta
