#include "sql/state.h"

#include "base/hash.h"
#include "meta/declared.h"
#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/exact.h"
#include "sql/tokens.h"

namespace ndb::sql {

std::int64_t RowNumbers::of(const client::Table& table, Bytes image) {
  const meta::Table& definition = table.definition();
  store::KeyBuffer buffer;
  const Bytes key = table.shape().key_of(image, buffer);
  const std::uint16_t first = definition.primary_key[0];
  const bool integer = definition.primary_key.size() == 1 && is_integer(definition.columns[first].type);
  integer_bytes_ = integer ? key.size() : 0;
  if (integer) return table.shape().get(image, first).i;
  auto number = static_cast<std::int64_t>(block_hash(key) >> 2);
  while (keys_.try_emplace(number, key).first->second != key) number++;
  return number;
}

// Integers are stored little-endian.
std::string RowNumbers::key(std::int64_t number) const {
  return integer_bytes_ != 0 ? std::string(reinterpret_cast<const char*>(&number), integer_bytes_) : keys_.at(number);
}

bool execute_own(Session::State& s, const std::string& sql) {
  s.own_statement = true;
  const int status = sqlite3_exec(s.db, sql.c_str(), nullptr, nullptr, nullptr);
  s.own_statement = false;
  return status == SQLITE_OK;
}

std::string qualified(const Session::State& s, const std::string& name) {
  return (s.embedded ? "temp." : "main.") + quoted(name);
}

namespace {
void register_table(Session::State& s, const meta::Catalog& catalog, const meta::Table* t) {
  if (t == nullptr || t->owner != 0 || s.registered.count(t->name) != 0 || s.shadowed.contains(t->name)) return;
  // A program's own temporary table may have the name.
  if (!execute_own(s, "CREATE VIRTUAL TABLE " + qualified(s, t->name) + " USING ndb")) {
    s.synced = 0;
    return;
  }
  s.registered[t->name] = catalog.tables.at(t->id);
  for (const meta::Column& c : t->columns) {
    if (type_of(c).exact()) s.exact[t->name].insert(lowered(t->name + "." + c.name));
  }
}

// Replaces the virtual tables whose definitions have changed.
void update_registered(Session::State& s, const meta::Catalog& catalog) {
  s.followed.differences(catalog.tables.map(), [&](TableId, const auto* before, const auto* now) {
    const auto i = before == nullptr ? s.registered.end() : s.registered.find((*before)->name);
    if (i == s.registered.end()) return;
    const bool same = now != nullptr && same_declaration(**now, *i->second) && (*now)->children == i->second->children;
    if (!same) s.outdated.insert(i->first);
  });
  s.followed = catalog.tables.map();
  std::vector<std::string> dropped;  // all first: a new name may differ from an old one only in case
  for (const std::string& name : std::exchange(s.outdated, {})) {
    if (s.registered.contains(name) && !execute_own(s, "DROP TABLE " + qualified(s, name))) {
      s.outdated.insert(name);
      s.synced = 0;
      continue;
    }
    s.exact.erase(name);
    s.declared.erase(name);
    s.registered.erase(name);
    dropped.push_back(name);
  }
  for (const std::string& name : dropped) register_table(s, catalog, catalog.table(name));
}

// No table can be registered within a transaction, and lists of tables must be complete.
bool needs_all_tables(std::string_view name) {
  for (const char* known :
       {"begin", "savepoint", "sqlite_master", "sqlite_schema", "table_list", "pragma_table_list"}) {
    if (same_name(name, known)) return true;
  }
  return false;
}
}  // namespace

void follow_catalog(Session::State& s) {
  if (sqlite3_get_autocommit(s.db) == 0) return;
  const auto catalog = s.cluster->catalog();
  if (catalog->version == s.synced) return;
  s.synced = catalog->version;  // unless a step fails
  update_registered(s, *catalog);
  for (const auto& [id, t] : catalog->tables) register_table(s, *catalog, t.get());
}

void follow_catalog(Session::State& s, std::string_view statement) {
  constexpr std::size_t kFewTables = 64;
  if (sqlite3_get_autocommit(s.db) == 0) return;
  const auto catalog = s.cluster->catalog();
  if (catalog->tables.size() <= kFewTables) return follow_catalog(s);
  update_registered(s, *catalog);
  for (const Token& token : tokens(statement)) {
    if (token.kind == Token::Kind::sign || token.kind == Token::Kind::number) continue;
    const std::string name = unquoted(std::string(token.text));
    if (needs_all_tables(name)) return follow_catalog(s);
    register_table(s, *catalog, catalog->table(name));
  }
}

void notice_discarded_tables(Session::State& s) {
  if (s.registered.empty()) return;
  std::set<std::string> present;
  const auto collect = [](void* names, int, char** row, char**) {
    static_cast<std::set<std::string>*>(names)->insert(row[0]);
    return 0;
  };
  constexpr const char* kSql = "SELECT name FROM sqlite_temp_schema WHERE type = 'table' AND rootpage = 0";
  if (sqlite3_exec(s.db, kSql, collect, &present, nullptr) != SQLITE_OK) return;
  if (std::erase_if(s.registered, [&](const auto& t) { return !present.contains(t.first); }) > 0) s.synced = 0;
}

Failure forget_tables(Session::State& s) {
  s.synced = 0;
  for (auto t = s.registered.begin(); t != s.registered.end(); t = s.registered.erase(t)) {
    if (!execute_own(s, "DROP TABLE temp." + quoted(t->first)))
      return {Error::illegal_change, fmt::format("cannot connect again: {}", sqlite3_errmsg(s.db))};
  }
  s.declared.clear();
  s.statistics.clear();  // another cluster may have other tables under these ids
  return {};
}

const Comparisons& Session::State::comparisons_of(sqlite3_stmt* statement) {
  const bool was_own = std::exchange(own_statement, true);
  const char* sql = sqlite3_sql(statement);
  auto known = comparisons.find(statement);
  if (known == comparisons.end()) known = comparisons.try_emplace(statement, db, sql == nullptr ? "" : sql).first;
  own_statement = was_own;
  return known->second;
}

// As in the C++ API, only READ UNCOMMITTED leaves waits to TransactionDeadlockDetectionTimeout.
void Session::State::apply_level() {
  constexpr Time kLockWait = 50 * kSecond;
  const client::Isolation level = chosen_level.value_or(client::Isolation::repeatable_read);
  transaction.set_options(level == client::Isolation::read_uncommitted ? client::TransactionOptions{}
                                                                       : client::TransactionOptions{level, kLockWait});
  transaction.read_view().detect_conflicts(!chosen_level);
}

std::string Session::State::time_now() const {
  std::string now;
  sqlite3_stmt* s = nullptr;
  sqlite3_prepare_v2(db, "SELECT strftime('%Y-%m-%d %H:%M:%f', 'now')", -1, &s, nullptr);
  if (sqlite3_step(s) == SQLITE_ROW) now = reinterpret_cast<const char*>(sqlite3_column_text(s, 0));
  sqlite3_finalize(s);
  return now;
}

// A client hears of a new catalog with its next answer. That is too late for the statement that gets the answer.
void Session::State::refresh_catalog() {
  if (cluster->now() - refreshed <= kCatalogTrusted) return;
  cluster->refresh();
  refreshed = cluster->now();
}

Failure Session::State::check_process() const {
  if (!cluster) return {Error::bad_definition, "there is no cluster yet: SELECT ndb_connect('host:1186')"};
  if (!cluster->inherited()) return {};
  return {Error::bad_definition, "this connection was made before fork(); SELECT ndb_connect() in the new process"};
}

Failure Session::State::check_name(const client::Table& table) {
  if (Failure f = check_process()) return f;
  if (embedded && cursors.empty()) refresh_catalog();
  const auto catalog = cluster->catalog();
  const meta::Table* now = catalog->table(table.id());
  if (now == nullptr || now == &table.definition()) return {};
  const auto& known = table.definition().columns;
  const auto alike = [](const auto& a, const auto& b) {
    return a.name == b.name && a.auto_increment == b.auto_increment && same_type(a, b);
  };
  const bool same_columns = !embedded || std::ranges::mismatch(known, now->columns, alike).in1 == known.end();
  return now->name == table.name() && same_columns ? Failure{} : Failure{Error::no_such_table, {}};
}

void Session::State::watch_statements() {
  int running = 0;
  const char* writing = nullptr;
  commits_later = false;
  for (sqlite3_stmt* p = sqlite3_next_stmt(db, nullptr); p != nullptr; p = sqlite3_next_stmt(db, p)) {
    if (sqlite3_stmt_busy(p) == 0) continue;
    running++;
    commits_later = commits_later || (sqlite3_stmt_readonly(p) == 0 && sqlite3_column_count(p) > 0);
    const bool paused = sqlite3_data_count(p) > 0;  // on a row of its RETURNING
    if (paused || sqlite3_stmt_readonly(p) != 0) continue;
    writing = writing == nullptr ? sqlite3_sql(p) : "";  // of nested ones, SQLite does not say which is the inner one
    returning = sqlite3_column_count(p) > 0;
  }
  if (cursors.empty()) forget_fetched_rows();
  if (cursors.empty() && writing == nullptr) {  // a statement begins, and no other one runs
    if (!transaction.active()) row_numbers.clear();
    lone_statement = true;
  }
  lone_statement = lone_statement && running <= 1;
  reading_only = writing == nullptr;
  if (writing == nullptr || writing == head_text) return;
  head_text = writing;
  head = write_head(head_text);
  head.long_numbers = long_numbers(head_text);
}

}  // namespace ndb::sql
