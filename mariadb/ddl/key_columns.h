// The columns of foreign keys in ALTER TABLE. MariaDB's copy refuses to rename or convert one, although the cluster
// makes the same change online. If another part of the statement needs the copy, the engine hides these columns from
// MariaDB's test. The cluster still compares their types when the copy takes the table's place.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool changes_key_column(TABLE& old, const Alter_info& statement);  // so that MariaDB's copy would refuse

// True: the statement changes such columns, all keep their values, and no other table needs a new name for one.
// They are then hidden until the statement ends.
bool permit_copy_of_key_columns(TABLE& old, const TABLE& altered, const Alter_inplace_info& info);
void warn_of_retyped_key_column(TABLE& old, const Alter_info& statement);

}  // namespace ndb::mariadb
