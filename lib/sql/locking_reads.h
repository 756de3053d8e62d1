// Which reads without a locking clause lock their rows.
//
// SQLite lets a program read, compute and write within a write transaction, because nobody else can write meanwhile.
// The cluster has no lock on a whole database. By default, a transaction loses no update in one of two ways:
//
// * If it writes first, it locks all that it reads. Such a write transaction starts with BEGIN IMMEDIATE or EXCLUSIVE,
//   or with a statement that writes to a table of the cluster. Writing to a local table alone does not start one.
// * If it reads first, it keeps reading that snapshot, and fails if it locks a row that has changed since.
//
// A session that has chosen READ COMMITTED or a higher level locks what InnoDB would lock.
#pragma once
#include "sql/plan.h"

namespace ndb::sql {

bool transaction_locks_reads(const Session::State& s);
bool expects_write(const Session::State& s);  // to the rows that it locks now, so that those locks are exclusive

// Whether a cursor that starts now has to lock its rows. If so, the cluster's transaction is open afterwards, and
// SQLite will report the end of its own. A table that this client may only read is never locked.
Result<bool> prepare_locking_read(VirtualTable& t);

// Whether the running statement is a query outside BEGIN that opens this table once, and no other. By a key, it then
// needs no snapshot.
bool reads_one_table_once(const VirtualTable& t);

// A statement with a locking clause (locking_query.h) locks what the clause says, and starts no write transaction. Its
// locks last until COMMIT or ROLLBACK; outside BEGIN, until its last cursor is closed.
Failure prepare_locking_query(VirtualTable& t);
void end_locking_query(Session::State& s);

}  // namespace ndb::sql
