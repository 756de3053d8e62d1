// The columns of foreign keys in ALTER TABLE. MariaDB's copy refuses to rename or convert one, although the cluster
// makes the same change online. If another part of the statement needs the copy, the engine hides these columns from
// MariaDB's test. The cluster still compares their types when the copy takes the table's place.
#pragma once
#include "server.h"

#include "schema/alter_plan.h"

namespace ndb::mariadb {

// It also warns of a new type. A name that another table refers to counts as one of the column's values.
schema::AlterFacts::KeyColumns examine_key_columns(TABLE& old, const TABLE& altered, const Alter_info& statement);

}  // namespace ndb::mariadb
