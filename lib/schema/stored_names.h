// MariaDB knows the indexes that other programs have defined under other names (shown_name() in mariadb_dialect.h).
#pragma once
#include "meta/table.h"

namespace ndb::schema {

// Gives the indexes of MariaDB's new definition the names that they have in `old`, so that none is built again.
void keep_stored_names(const meta::Table& old, meta::Table* target);

}  // namespace ndb::schema
