// The pairs of a RENAME TABLE that concern no temporary table. An earlier pair can bring or take such a table's name.
#pragma once
#include "server.h"

#include <vector>

namespace ndb::mariadb {

// Each is a source, and `next_local` its target. `has_run`: the temporary tables may have their new names.
std::vector<const TABLE_LIST*> lasting_renames(THD* thd, bool has_run);

}  // namespace ndb::mariadb
