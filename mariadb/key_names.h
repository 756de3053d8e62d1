// The names under which MariaDB knows the indexes that other programs have defined.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// The stored name, or a substitute if MariaDB would refuse it: one that is too long, has a character
// of four bytes, or is PRIMARY for another key than the primary one.
std::string shown_name(const meta::OrderedIndex& index);
std::string shown_name(const meta::Table& t, const meta::UniqueIndex& key);  // REQUIRES: t is from the catalog

// Gives the indexes of MariaDB's new definition the names that they have in `old`, so that none is built again.
void keep_stored_names(const meta::Table& old, meta::Table* target);

}  // namespace ndb::mariadb
