// What MariaDB will make of the pairs of a RENAME TABLE. It takes them in turn, so each sees the names that the earlier
// ones have left.
#pragma once
#include "server.h"

#include <vector>

#include "dictionary.h"

namespace ndb::mariadb {

TableName name_in(const TABLE_LIST& named);

// The sources that are no temporary tables; `next_local` is each one's target.
std::vector<const TABLE_LIST*> lasting_renames(THD* thd);

// The cluster commits tables and views separately, and knows nothing of local things. So a statement that renames
// something shared may rename nothing of another kind. The exception is the swap of two tables with which
// pt-online-schema-change and gh-ost move one into or out of the cluster.
Failure check_renames_one_kind(THD* thd);

// MariaDB is renaming a table `from` one name `to` another. True if it will refuse `rest` or a pair behind that.
bool is_bound_to_fail(THD* thd, const TABLE_LIST* rest, const TableName& from, const TableName& to);

}  // namespace ndb::mariadb
