// What MariaDB's plan says about the reads of one table. The answers size batches, and never change a result.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool has_limit(const JOIN& join);  // at which it may stop reading
bool has_limit(LEX& statement);
// An UPDATE or DELETE of one table looks at so many rows at least, if it has them. 0: it is another statement.
ha_rows rows_to_change(LEX& statement);
// A cursor will read so many rows at least, if it has them, and may then stop. 0: it reads to its end.
ha_rows rows_needed(const TABLE& table);
double expected_lookups(const TABLE& table);  // 0 = unknown
bool skips_in_index(const JOIN_TAB& tab);     // from group to group
// The rest of a sort that is being read: its rows, or their positions if these are in memory. Else null.
READ_RECORD* sorted_rows(const TABLE& table);

}  // namespace ndb::mariadb
