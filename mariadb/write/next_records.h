// Shows the rows that a SELECT will read next from one table in that table's record, so that expressions can be
// evaluated for them. The table is one of the cluster, or holds an intermediate result.
#pragma once
#include "server.h"

#include <span>

namespace ndb::mariadb {

// Calls `each` until it returns false, and then restores the record and the position. It shows nothing unless all
// `columns` are of one table. False: the position is lost, so the statement must fail.
bool preview_records(std::span<Field* const> columns, const std::function<bool()>& each);

// Shows the keys that `tab` will look up next, if they are integers from the last step of a recursive query. The result
// is that of preview_records().
bool preview_recursion(const JOIN_TAB& tab, const std::function<bool(longlong key)>& each);

// REQUIRES: sorted_rows() has returned `rows`, and reading them asks no table of the cluster.
void preview_sorted(READ_RECORD& rows, const std::function<bool()>& each);

}  // namespace ndb::mariadb
