#include "sql/locking_reads.h"

namespace ndb::sql {

namespace {

bool in_write_transaction(const Session::State& s) {
  if (sqlite3_get_autocommit(s.db) != 0) return false;
  if (s.joined) return true;
  // BEGIN IMMEDIATE starts to write in every database that allows it.
  const auto writes = [&](const char* schema) { return sqlite3_txn_state(s.db, schema) == SQLITE_TXN_WRITE; };
  return (writes("main") || sqlite3_db_readonly(s.db, "main") == 1) && (!s.embedded || writes("temp"));
}

}  // namespace

Result<bool> prepare_locking_read(VirtualTable& t) {
  Session::State& s = *t.state;
  // After a failure, COMMIT fails whatever the program has read.
  if (!in_write_transaction(s) || s.transaction.failed()) return false;
  if (Result<bool> may = s.transaction.may_lock(t.table); !may || !*may) return may;
  // SQLite reports COMMIT and ROLLBACK only to tables that a statement has set out to change.
  if (!s.joined && !execute_own(s, "DELETE FROM " + qualified(s, t.table.name()) + " WHERE 0"))
    return Failure{Error::illegal_change, std::string("cannot lock rows: ") + sqlite3_errmsg(s.db)};
  s.transaction.begin();
  return true;
}

}  // namespace ndb::sql
