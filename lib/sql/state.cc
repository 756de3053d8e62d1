#include "sql/state.h"

#include "meta/listed.h"
#include "sql/definition.h"
#include "sql/exact.h"
#include "sql/tokens.h"

namespace ndb::sql {

void execute_own(Session::State& s, const std::string& sql) {
  s.own_statement = true;
  sqlite3_exec(s.db, sql.c_str(), nullptr, nullptr, nullptr);
  s.own_statement = false;
}

namespace {
// Whether a virtual table of the one is good for the other.
bool same_definition(const meta::Table& a, const meta::Table& b) {
  return a.id == b.id && a.name == b.name && a.columns == b.columns && a.unique == b.unique && a.ordered == b.ordered;
}
}  // namespace

void follow_catalog(Session::State& s) {
  if (sqlite3_get_autocommit(s.db) == 0) return;
  const std::string schema = s.embedded ? "temp." : "main.";
  const auto catalog = s.cluster->catalog();
  if (catalog->version == s.synced) return;
  for (auto i = s.registered.begin(); i != s.registered.end();) {
    const auto* now = catalog->tables.pointer(i->second->id);
    if (now != nullptr && (*now == i->second || same_definition(**now, *i->second))) {
      i->second = *now;
      ++i;
      continue;
    }
    execute_own(s, "DROP TABLE " + schema + quoted(i->first));
    s.exact.erase(i->first);
    i = s.registered.erase(i);
  }
  for (const auto& [id, t] : catalog->tables) {
    if (s.registered.count(t->name) != 0 || t->index_of != 0) continue;
    execute_own(s, "CREATE VIRTUAL TABLE " + schema + quoted(t->name) + " USING ndb");
    s.registered[t->name] = t;
    for (const meta::Column& c : t->columns) {
      if (type_of(c).exact()) s.exact[t->name].insert(lowered(t->name + "." + c.name));
    }
  }
  s.synced = catalog->version;
}

void forget_tables(Session::State& s) {
  for (const auto& [name, table] : s.registered) execute_own(s, "DROP TABLE temp." + quoted(name));
  s.registered.clear();
  s.synced = 0;
}

std::string Session::State::time_now() const {
  std::string now;
  sqlite3_stmt* s = nullptr;
  sqlite3_prepare_v2(db, "SELECT strftime('%Y-%m-%d %H:%M:%f', 'now')", -1, &s, nullptr);
  if (sqlite3_step(s) == SQLITE_ROW) now = reinterpret_cast<const char*>(sqlite3_column_text(s, 0));
  sqlite3_finalize(s);
  return now;
}

void Session::State::watch_statements() {
  int running = 0;
  const char* writing = nullptr;
  for (sqlite3_stmt* p = sqlite3_next_stmt(db, nullptr); p != nullptr; p = sqlite3_next_stmt(db, p)) {
    if (sqlite3_stmt_busy(p) == 0) continue;
    running++;
    if (writing == nullptr && sqlite3_stmt_readonly(p) == 0) writing = sqlite3_sql(p);
  }
  if (cursors == 0 && writing == nullptr) {  // a statement begins, and no other one runs
    copies.clear();
    if (!transaction) row_numbers.clear();
    lone_statement = true;
  }
  lone_statement = lone_statement && running <= 1;
  reading_only = writing == nullptr;
  if (writing == nullptr || writing == insert_text) return;
  insert_text = writing;
  named_columns.reset();
  if (std::vector<std::string> columns; insert_columns(insert_text, &columns))
    named_columns.emplace(columns.begin(), columns.end());
}

}  // namespace ndb::sql
