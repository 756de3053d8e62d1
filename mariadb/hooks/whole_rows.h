// Edits the rows of a table in information_schema. MariaDB's result has only the columns that the query names, so the
// rows pass through a table that has all.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// `fill` writes into list.table. `edit` may change record[0] of its table; false leaves the row out. 0: success.
int edit_whole_rows(THD* thd, TABLE_LIST& list, const std::function<int()>& fill,
                    const std::function<bool(TABLE&)>& edit);

}  // namespace ndb::mariadb
