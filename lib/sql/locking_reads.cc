#include "sql/locking_reads.h"

#include "client/any_key.h"

namespace ndb::sql {

namespace {

bool in_write_transaction(const Session::State& s) {
  if (sqlite3_get_autocommit(s.db) != 0) return false;
  if (s.joined) return true;
  // BEGIN IMMEDIATE starts to write in every database that allows it.
  const auto writes = [&](const char* schema) { return sqlite3_txn_state(s.db, schema) == SQLITE_TXN_WRITE; };
  return (writes("main") || sqlite3_db_readonly(s.db, "main") == 1) && (!s.embedded || writes("temp"));
}

// A refused lock would end the transaction, so another one tries it first.
Result<bool> may_lock(Session::State& s, const client::Table& table) {
  if (s.changed.contains(table.id())) return true;
  if (const auto known = s.lockable.find(table.id()); known != s.lockable.end()) return known->second;
  const Failure f = s.cluster->run([&](client::Transaction& x) {
    const Failure added =
        x.add(wire::Op::read_exclusive, table, client::any_key(table.definition(), 0xa5), {}, wire::kNoWait);
    return added ? added : x.execute();
  });
  if (f && f.error != Error::no_write_right) return f;
  return s.lockable[table.id()] = !f;
}

}  // namespace

Result<bool> prepare_locking_read(VirtualTable& t) {
  Session::State& s = *t.state;
  // After a failure, COMMIT fails whatever the program has read.
  if (!in_write_transaction(s) || (s.transaction && !s.transaction->open())) return false;
  if (Result<bool> may = may_lock(s, t.table); !may || !*may) return may;
  // SQLite reports COMMIT and ROLLBACK only to tables that a statement has set out to change.
  if (!s.joined && !execute_own(s, "DELETE FROM " + qualified(s, t.table.name()) + " WHERE 0"))
    return Failure{Error::illegal_change, std::string("cannot lock rows: ") + sqlite3_errmsg(s.db)};
  s.begin();
  return true;
}

}  // namespace ndb::sql
