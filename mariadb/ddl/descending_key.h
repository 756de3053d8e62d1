// Equal values of an index come in the order of the primary key, even if that says DESC.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// Appends the key's columns to an index of `t` that needs them, or warns that it cannot.
void follow_descending_key(THD* thd, const meta::Table& t, meta::OrderedIndex* index);

}  // namespace ndb::mariadb
