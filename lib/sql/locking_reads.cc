#include "sql/locking_reads.h"

#include <algorithm>

namespace ndb::sql {

bool in_write_transaction(const Session::State& s) {
  if (sqlite3_get_autocommit(s.db) != 0 || s.only_locks) return false;
  if (s.joined) return true;
  // BEGIN IMMEDIATE starts to write in every database that allows it.
  const auto writes = [&](const char* schema) { return sqlite3_txn_state(s.db, schema) == SQLITE_TXN_WRITE; };
  return (writes("main") || sqlite3_db_readonly(s.db, "main") == 1) && (!s.embedded || writes("temp"));
}

namespace {

// SQLite reports COMMIT and ROLLBACK only to tables that a statement has set out to change.
Failure join_transaction(VirtualTable& t) {
  Session::State& s = *t.state;
  if (!s.joined && !execute_own(s, "DELETE FROM " + qualified(s, t.table.name()) + " WHERE 0"))
    return {Error::illegal_change, std::string("cannot lock rows: ") + sqlite3_errmsg(s.db)};
  s.transaction.begin();
  return {};
}

// A session that has chosen a level locks what InnoDB would lock. The extension also has to hear when its moment ends.
Result<bool> prepare_read_at_level(VirtualTable& t) {
  Session::State& s = *t.state;
  if (!s.transaction.locks_ranges() || s.transaction.failed()) return false;
  const bool in_transaction = sqlite3_get_autocommit(s.db) == 0;
  const bool is_serializable = s.transaction.options().isolation == client::Isolation::serializable;
  const bool locks = (in_transaction && is_serializable) || (s.joined && !s.reading_only);
  if (Failure f = in_transaction && (locks || s.embedded) ? join_transaction(t) : Failure{}) return f;
  return locks;
}

}  // namespace

Result<bool> prepare_locking_read(VirtualTable& t) {
  Session::State& s = *t.state;
  if (s.transaction.has_snapshot()) return false;
  if (s.transaction.reads_moments()) return prepare_read_at_level(t);
  // After a failure, COMMIT fails whatever the program has read.
  if (!in_write_transaction(s) || s.transaction.failed()) return false;
  if (Result<bool> may = s.transaction.may_lock(t.table); !may || !*may) return may;
  if (Failure f = join_transaction(t)) return f;
  return true;
}

Failure prepare_locking_query(VirtualTable& t) {
  Session::State& s = *t.state;
  if (s.joined) return {};
  if (sqlite3_get_autocommit(s.db) != 0) {
    s.locks_alone = true;
    return {};
  }
  const bool writes = in_write_transaction(s);
  Failure f = join_transaction(t);
  s.only_locks = !f && !writes;
  return f;
}

void end_locking_query(Session::State& s) {
  const bool alone = s.locks_alone || sqlite3_get_autocommit(s.db) != 0;  // it may have outlived a COMMIT
  if (alone && !s.joined && std::ranges::all_of(s.locking_queries, [](const auto& q) { return q.expired(); })) s.end();
}

}  // namespace ndb::sql
