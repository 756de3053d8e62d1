// SQLite commits a program's own files after the cluster, and a failure between the two would divide the transaction.
// So a transaction that changes the cluster may change only temporary tables and databases in memory besides.
#pragma once
#include "base/errors.h"
#include "sql/sqlite.h"

namespace ndb::sql {

// Call it just before the cluster commits changes. It fails if the transaction has changed a file. BEGIN IMMEDIATE only
// reserves the files, but SQLite then locks them at COMMIT, so this takes those locks. False: a reader is in the way.
Result<bool> prepare_local_files(sqlite3* db);

}  // namespace ndb::sql
