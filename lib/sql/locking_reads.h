// SQLite lets a program read, compute and write within a write transaction, because nobody else can write meanwhile.
// The cluster has no lock on a whole database, so such a transaction locks each row that it reads, exclusively.
//
// A write transaction starts with BEGIN IMMEDIATE or EXCLUSIVE, or with the first statement after BEGIN that writes to
// a table of the cluster. Writing to a local table alone does not start one.
#pragma once
#include "sql/plan.h"

namespace ndb::sql {

bool in_write_transaction(const Session::State& s);

// Whether a cursor that starts now has to lock its rows. If so, the cluster's transaction is open afterwards, and
// SQLite will report the end of its own. A table that this client may only read is never locked.
Result<bool> prepare_locking_read(VirtualTable& t);

// A statement with a locking clause (locking_query.h) locks what the clause says, and starts no write transaction. Its
// locks last until COMMIT or ROLLBACK; outside BEGIN, until its last cursor is closed.
Failure prepare_locking_query(VirtualTable& t);
void end_locking_query(Session::State& s);

}  // namespace ndb::sql
