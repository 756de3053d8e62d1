// The catalog as tables that people can read with the sqlite3 shell: nodes, node_groups, tables, jobs, generations.
// Nothing reads this copy back.
#pragma once
#include "meta/catalog.h"
#include "os/sqlite_file.h"

namespace ndb::os {

bool create_mirror_tables(SqliteFile& file);
// Changes the stored copy from `before` to `now`, inside the caller's transaction. nullptr: the stored copy is unknown.
bool write_mirror(SqliteFile& file, const meta::Catalog* before, const meta::Catalog& now);

}  // namespace ndb::os
