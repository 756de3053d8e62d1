#include "sql/locking_reads.h"

#include <algorithm>

#include "sql/locking_clause.h"

namespace ndb::sql {

namespace {

bool in_write_transaction(const Session::State& s) {
  if (sqlite3_get_autocommit(s.db) != 0 || s.only_locks) return false;
  if (s.joined) return true;
  // BEGIN IMMEDIATE starts to write in every database that allows it.
  const auto writes = [&](const char* schema) { return sqlite3_txn_state(s.db, schema) == SQLITE_TXN_WRITE; };
  return (writes("main") || sqlite3_db_readonly(s.db, "main") == 1) && (!s.embedded || writes("temp"));
}

// SQLite reports COMMIT and ROLLBACK only to tables that a statement has set out to change.
Failure join_transaction(VirtualTable& t) {
  Session::State& s = *t.state;
  if (!s.joined && !execute_own(s, "DELETE FROM " + qualified(s, t.table.name()) + " WHERE 0"))
    return {Error::illegal_change, std::string("cannot lock rows: ") + sqlite3_errmsg(s.db)};
  s.transaction.begin();
  return {};
}

bool has_default_level(const Session::State& s) { return !s.chosen_level && s.transaction.reads_moments(); }

// Whether it locks the tables that it only reads.
bool statement_locks_sources(const Session::State& s) {
  if (!s.joined || s.reading_only || !s.transaction.locks_ranges()) return false;
  if (s.chosen_level) return true;
  return !s.head.inserts && !s.transaction.read_view().has_moment();  // a copy of a table holds up no writer
}

// The extension has to hear when the snapshot of a transaction ends. With PRAGMA query_only it cannot, and each
// statement gets its own.
void join_to_read(VirtualTable& t) {
  Session::State& s = *t.state;
  if (!s.embedded || s.joined || !s.transaction.locks_ranges() || sqlite3_get_autocommit(s.db) != 0) return;
  const bool has_joined = !join_transaction(t);
  s.only_locks = s.only_reads = has_joined;
}

// An OR or an IN may position one cursor several times.
std::string only_table_read(std::string_view sql) {
  const std::optional<PlainQuery> query = plain_query(sql);
  if (!query || query->has_subquery) return {};
  const auto repeats = [](const Token& t) { return same_name(t.text, "OR") || same_name(t.text, "IN"); };
  return std::ranges::any_of(tokens(sql), repeats) ? std::string() : query->table;
}

}  // namespace

bool transaction_locks_reads(const Session::State& s) {
  if (s.transaction.read_view().has_snapshot() || sqlite3_get_autocommit(s.db) != 0) return false;
  if (has_default_level(s)) return in_write_transaction(s) && !s.transaction.read_view().has_moment();
  if (!s.transaction.reads_moments()) return in_write_transaction(s);
  return s.chosen_level == client::Isolation::serializable;
}

bool expects_write(const Session::State& s) {
  return !s.transaction.reads_moments() || (has_default_level(s) && s.reading_only);
}

Result<bool> prepare_locking_read(VirtualTable& t) {
  Session::State& s = *t.state;
  // After a failure, COMMIT fails whatever the program has read.
  if (s.transaction.read_view().has_snapshot() || s.transaction.failed()) return false;
  if (transaction_locks_reads(s) || statement_locks_sources(s)) {
    Result<bool> may = s.transaction.locks().may_lock(t.table);
    if (!may) return may;
    if (*may) {
      if (Failure f = join_transaction(t)) return f;
      s.only_reads = false;
      return true;
    }
    // It reads this table in a snapshot, whose end the extension has to hear of.
    if (Failure f = s.transaction.reads_moments() ? join_transaction(t) : Failure{}) return f;
  }
  join_to_read(t);
  return false;
}

bool reads_one_table_once(const VirtualTable& t) {
  Session::State& s = *t.state;
  if (!s.reading_only || !s.transaction.reads_moments() || sqlite3_get_autocommit(s.db) == 0) return false;
  if (s.cursors.size() != 1 || s.views.contains(lowered(t.name))) return false;
  const char* sql = nullptr;
  for (sqlite3_stmt* p = sqlite3_next_stmt(s.db, nullptr); p != nullptr; p = sqlite3_next_stmt(s.db, p)) {
    if (sqlite3_stmt_busy(p) == 0) continue;
    if (sql != nullptr) return false;
    sql = sqlite3_sql(p);
  }
  if (sql == nullptr) return false;
  if (s.last_query.text != sql) s.last_query = {sql, only_table_read(sql)};
  return same_name(s.last_query.only_table, t.name);
}

Failure prepare_locking_query(VirtualTable& t) {
  Session::State& s = *t.state;
  s.only_reads = false;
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
