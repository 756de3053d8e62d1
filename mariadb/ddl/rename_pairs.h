// What MariaDB will make of the pairs of a RENAME TABLE. It takes them in turn, so each sees the names that the earlier
// ones have left.
#pragma once
#include "server.h"

#include <vector>

#include "dictionary.h"

namespace ndb::mariadb {

TableName name_in(const TABLE_LIST& named);

// The sources that are no temporary tables; `next_local` is each one's target.
// `has_run`: the temporary tables may have their new names.
std::vector<const TABLE_LIST*> lasting_renames(THD* thd, bool has_run);

// MariaDB is renaming a table `from` one name `to` another. True if it will refuse `rest` or a pair behind that.
bool is_bound_to_fail(THD* thd, const TABLE_LIST* rest, const TableName& from, const TableName& to);

}  // namespace ndb::mariadb
