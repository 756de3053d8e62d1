// What the optimiser may expect of each index of an open table.
//
// MariaDB derives that from the definition alone, and appends the primary key to every plain index. Only the catalog
// knows whether an index ends with the key (meta/ties.h), and which parts are digests.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

void tell_key_abilities(const Binding& binding);  // changes its TABLE, but not the share

// For a statement that writes: an index on CHAR under a nopad collation has another order than InnoDB's.
void warn_of_unpadded_order(const TABLE& form);

}  // namespace ndb::mariadb
