// The catalog as tables that people can read with the sqlite3 shell: nodes, node_groups, tables, jobs, generations.
// It is read back only to learn how a release without digests has applied the log (log/earlier_entries.h).
#pragma once
#include "log/earlier_entries.h"
#include "meta/catalog.h"
#include "os/sqlite_file.h"

namespace ndb::os {

bool create_mirror_tables(SqliteFile& file);
// Changes the stored copy from `before` to `now`, inside the caller's transaction. nullptr: the stored copy is unknown.
bool write_mirror(SqliteFile& file, const meta::Catalog* before, const meta::Catalog& now);

log::Mirror read_mirror(SqliteFile& file);  // which keeps a reference to the file
bool is_mirror_of_0_1(SqliteFile& file);
bool disown_mirror(SqliteFile& file);  // it no longer counts as that of version 0.1

}  // namespace ndb::os
