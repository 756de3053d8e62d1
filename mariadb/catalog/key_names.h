// The names under which MariaDB knows the indexes that other programs have defined.
#pragma once
#include "server.h"

#include "schema/mariadb_dialect.h"

namespace ndb::mariadb {

using schema::shown_name;

// Gives the indexes of MariaDB's new definition the names that they have in `old`, so that none is built again.
void keep_stored_names(const meta::Table& old, meta::Table* target);

}  // namespace ndb::mariadb
