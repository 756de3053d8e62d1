#include "sql/session.h"

#include "base/text.h"
#include "base/utf8.h"
#include "client/retry.h"
#include "meta/names.h"
#include "objects/table_identity.h"
#include "sql/ddl/alter.h"
#include "sql/waits.h"
#include "sql/create_as.h"
#include "sql/databases.h"
#include "sql/ddl/definition.h"
#include "sql/functions.h"
#include "sql/info_tables.h"
#include "sql/locking_clause.h"
#include "sql/maintenance.h"
#include "sql/shared_objects.h"
#include "sql/show.h"
#include "sql/snapshots.h"
#include "sql/state.h"
#include "sql/statement.h"
#include "sql/tokens.h"
#include "client/side_table.h"

namespace ndb::sql {

namespace {

// Statements with which SQLite would keep something in this process only, although the cluster seems to keep it.
int authorize(void* state, int action, const char* table, const char* column, const char* database,
              const char* trigger) {
  auto& s = *static_cast<Session::State*>(state);
  if (s.own_statement) return SQLITE_OK;
  s.fires_trigger = s.fires_trigger || (trigger != nullptr && s.triggers.contains(trigger));
  switch (action) {
    case SQLITE_CREATE_TEMP_TRIGGER:
      s.triggers.insert(table);
      return SQLITE_OK;
    case SQLITE_CREATE_TEMP_VIEW:
      s.views.insert(lowered(table));
      return SQLITE_OK;
    case SQLITE_READ:
    case SQLITE_INSERT:
    case SQLITE_UPDATE:
      if (database != nullptr && std::string_view(database) != "main") return SQLITE_OK;
      return note_column(s, action == SQLITE_READ, table, column, trigger) ? SQLITE_OK : SQLITE_DENY;
    case SQLITE_CREATE_INDEX:
    case SQLITE_CREATE_TABLE:
    case SQLITE_CREATE_TRIGGER:
    case SQLITE_CREATE_VIEW:
    case SQLITE_CREATE_VTABLE:
    case SQLITE_DROP_VTABLE:
    case SQLITE_ALTER_TABLE:
    case SQLITE_ATTACH:
    case SQLITE_DETACH:
      return SQLITE_DENY;
    default:
      return SQLITE_OK;
  }
}

// Whether DROP, TRUNCATE, ALTER or CREATE INDEX names something that is not the cluster's.
bool names_local_table(Session::State& s, const std::string& statement) {
  const auto w = words(statement);
  auto name = w.begin() + 1;
  if (w[0] == "CREATE") name = std::ranges::find(w, "ON");
  while (name != w.end() && (*name == "TABLE" || *name == "IF" || *name == "EXISTS" || *name == "ON")) ++name;
  if (name == w.end()) return false;
  if (name + 1 != w.end() && name[1] == ".") return !same_name(unquoted(*name), "main");
  return s.is_temporary(unquoted(*name));
}

// Whether a PRAGMA checks the integrity of "main". SQLite takes the keys of its virtual tables for damaged indexes.
bool checks_main(const std::string& statement) {
  const auto w = words(statement, 4);
  const std::size_t name = w.size() == 4 && w[2] == "." && same_name(unquoted(w[1]), "main") ? 3 : 1;
  return name < w.size() &&
         (same_name(unquoted(w[name]), "integrity_check") || same_name(unquoted(w[name]), "quick_check"));
}

bool uses_savepoint(const std::vector<std::string>& w) {
  return !w.empty() &&
         (w[0] == "SAVEPOINT" || w[0] == "RELEASE" || (w[0] == "ROLLBACK" && std::ranges::count(w, "TO") != 0));
}

const char* refusal(const std::vector<std::string>& w) {
  if (w.empty()) return nullptr;
  if (w[0] == "ATTACH" || w[0] == "DETACH") return "other databases cannot be attached";
  if (w[0] == "CREATE" && w.size() > 1 && w[1] != "TEMP" && w[1] != "TEMPORARY") {
    return "only tables can be created in the cluster (temporary views and triggers live in this session)";
  }
  return nullptr;
}

// Passes everything on, and keeps the warnings for SHOW WARNINGS.
class WarningKeeper final : public Sink {
 public:
  WarningKeeper(Sink& next, std::vector<std::string>* kept) : next_(next), kept_(*kept) {}
  void columns(const std::vector<std::string>& names) override { next_.columns(names); }
  void row(const std::vector<Cell>& cells) override { next_.row(cells); }
  void done() override { next_.done(); }
  void warning(const std::string& text) override { next_.warning(kept_.emplace_back(text)); }
  void repeats(const Failure& why) override { next_.repeats(why); }

 private:
  Sink& next_;
  std::vector<std::string>& kept_;
};

}  // namespace

Session::Session(std::shared_ptr<client::Cluster> cluster, std::unique_ptr<Schema> schema)
    : state_(std::make_unique<State>()), schema_(std::move(schema)) {
  state_->connect(std::move(cluster));
  state_->refreshed = state_->cluster->now();
  sqlite3_open_v2(":memory:", &state_->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
  sqlite3_create_module_v2(state_->db, "ndb", &kModule, state_.get(), nullptr);
  add_functions(state_->db);
  add_database_functions(*state_);
  add_info_tables(*state_);
  sqlite3_set_authorizer(state_->db, authorize, state_.get());
}

Session::~Session() {
  state_->end();
  sqlite3_close_v2(state_->db);
}

bool Session::complete(const std::string& sql) {
  std::size_t at = 0;
  while (true) {
    const std::size_t end = statement_end(sql, at);
    // A semicolon behind the rest does not count if a comment is still open.
    if (end == std::string::npos)
      return blank(sql.substr(at)) && sqlite3_complete((sql.substr(at) + "\n;").c_str()) != 0;
    at = end;
  }
}

bool Session::in_transaction() const { return sqlite3_get_autocommit(state_->db) == 0; }
std::int64_t Session::changes() const { return state_->changing ? sqlite3_changes64(state_->db) : 0; }
std::vector<std::shared_ptr<const meta::Table>> Session::tables() const {
  std::vector<std::shared_ptr<const meta::Table>> all;
  const auto catalog = state_->cluster->catalog();
  std::set<TableId> listed;
  const std::function<void(const meta::Table*)> add = [&](const meta::Table* t) {  // parents first
    if (t == nullptr || t->owner != 0 || !listed.insert(t->id).second) return;
    for (const meta::ForeignKey& key : t->foreign) add(catalog->table(key.parent));
    all.push_back(catalog->tables.at(t->id));
  };
  for (const auto& [id, t] : catalog->tables) add(t.get());
  return all;
}
void Session::set_management(std::shared_ptr<info::Management> source) { state_->management = std::move(source); }
void Session::set_durable(bool on) { state_->durable = on; }

void Session::interrupt() {
  state_->interrupted = true;
  sqlite3_interrupt(state_->db);
}

Failure Session::execute(const std::string& sql, Sink& sink) {
  state_->interrupted = false;
  for (std::size_t at = 0; at < sql.size();) {
    const std::size_t end = std::min(statement_end(sql, at), sql.size());
    const std::string statement = sql.substr(at, end - at);
    at = end;
    if (blank(statement)) continue;
    Failure f = this->statement(statement, sink);
    in_transaction() ? state_->transaction.read_view().end_statement() : state_->transaction.read_view().end_snapshot();
    if (f) return f;
  }
  return {};
}

bool Session::foreign_key_checks() const { return state_->transaction.checks_foreign_keys(); }

// What MySQL's scripts have around the statements that one() takes.
Failure Session::statement(const std::string& text, Sink& sink) {
  const std::string plain = without_mysql_comments(text);
  const auto first = words(text, 2);
  state_->changing = false;
  if (first == std::vector<std::string>{"SHOW", "WARNINGS"}) return show_warnings(warnings_, sink), Failure{};
  warnings_.clear();
  WarningKeeper keeper(sink, &warnings_);
  if (const auto level = isolation_in_statement(plain)) return choose_isolation(*state_, *level);
  bool checks = foreign_key_checks();
  const auto set = settings_.run(plain, first.empty() || first[0] == ";", &checks, keeper);
  if (!set) return in_database(plain, keeper);
  state_->transaction.check_foreign_keys(checks);
  return *set;
}

Failure Session::one(const std::string& statement, Sink& sink) {
  state_->changing = false;
  if (statement.find('\0') != std::string::npos) return {Error::bad_definition, "the statement contains a zero byte"};
  const auto w = words(statement, 3);
  if (const auto maintenance = parse_maintenance(statement, w.empty() ? "" : w[0]); !maintenance || *maintenance)
    return maintenance ? maintain(**maintenance, sink) : maintenance.failure();
  if (alters_table(w) && names_local_table(*state_, statement))
    return {Error::illegal_change, "only tables of the cluster can be altered or truncated"};
  if (alters_table(w)) return alter_table(statement, sink);
  if (dry_run_) return {Error::illegal_change, "--dry-run takes only ALTER TABLE and CREATE INDEX"};
  if (w.size() > 1 && w[0] == "CREATE" && w[1] == "TABLE") {
    const auto as = parse_create_as(statement);
    return as ? create_table_as(*as, sink) : create_table(statement, sink);
  }
  if (w.size() > 1 && w[0] == "DROP" && w[1] == "TABLE" && !names_local_table(*state_, statement))
    return drop_table(statement);
  if (!w.empty() && w[0] == "START") return start_transaction(statement, sink);
  const auto is_durable = [](const std::string& word) { return same_name(unquoted(word), "durable"); };
  if (w.size() > 2 && w[0] == "PRAGMA" && w[2] == "." && is_durable(words(statement, 4).back()))
    return {Error::bad_definition, "PRAGMA durable takes no database"};
  if (w.size() > 1 && w[0] == "PRAGMA" && is_durable(w[1])) return pragma_durable(statement, sink);
  if (w.size() > 1 && w[0] == "PRAGMA" && checks_main(statement)) {
    const bool quick = lowered(statement).find("quick_check") != std::string::npos;
    return one(quick ? "PRAGMA temp.quick_check" : "PRAGMA temp.integrity_check", sink);
  }
  state_->refresh_catalog();
  if (auto shown = show(*state_->cluster, statement, sink, state_->database)) return *shown;
  if (const char* why = refusal(w)) return {Error::illegal_change, why};
  if (w.size() > 2 && w[0] == "CREATE" && w[2] == "TABLE") {
    if (Failure f = check_temporary_table(statement)) return f;
  }
  client::Retry retry(*state_->cluster, limits::kClientDeadline, [this]() -> bool { return state_->interrupted; });
  retry.also(client::Remedy::wait_for_slot).also(client::Remedy::restart_snapshot).start_now();
  for (;;) {
    const bool alone = sqlite3_get_autocommit(state_->db) != 0;
    bool gave_rows = false;
    Failure f = run(statement, sink, &gave_rows);
    // An index may have been dropped since the statement was planned, or a table rebuilt.
    const bool outdated = f.error == Error::no_such_index || state_->failure.error == Error::no_such_table;
    if (outdated) state_->cluster->refresh();
    const bool temporary = is_temporary(f.error) || outdated;
    const bool may_run_again = f && alone && !gave_rows;
    if (may_run_again && retry.allows({outdated ? Error::stale_view : f.error, {}})) {
      sink.repeats(f);
      state_->transaction.read_view().end_snapshot();
      retry.pause();
      continue;
    }
    // SQLite has undone the statement, if the rest of the transaction is worth keeping.
    const bool fails_alone = !temporary && f.error != Error::internal;
    const bool lost = state_->transaction.failed() || (uses_savepoint(w) && state_->failure);  // RELEASE may commit
    if (f && !alone && in_transaction() && (lost || (state_->changing && !fails_alone))) {
      execute_own(*state_, "ROLLBACK");
      state_->end();
      f.text = f.sentence() + "; the transaction was rolled back";
    }
    return f;
  }
}

std::map<View, Time>& Session::undoable() { return state_->undoable; }

bool Session::durable() const { return state_->durable; }

Failure Session::run(std::string statement, Sink& sink, bool* gave_rows) {
  State& s = *state_;
  const bool was_outside = !in_transaction();
  const std::string opening = std::exchange(s.opening, {});
  follow_catalog(s, statement);
  s.failure = {};
  s.warnings.clear();
  s.changing = false;
  const auto clause = take_locking_clause(&statement);
  if (!clause) return clause.failure();
  std::optional<Statement> prepared(std::in_place, s);
  Failure f = prepared->prepare(statement);
  constexpr std::string_view kNoTable = "no such table: ";
  if (f.error == Error::no_such_table && s.cluster->known_table(f.text.substr(kNoTable.size()))) {  // it is a new one
    // No table can be registered within a transaction, but one that has done nothing can begin again.
    const bool reopens = !was_outside && !opening.empty() && execute_own(s, "ROLLBACK");
    follow_catalog(s);
    if (reopens && !execute_own(s, opening)) return {Error::bad_definition, sqlite3_errmsg(s.db)};
    f = prepared.emplace(s).prepare(statement);
  }
  if (!f && !*clause && settings_.pushes_aggregates()) f = prepared->push_aggregates();
  if (f) return f;
  s.locking_clause = *clause;
  s.reading_only = prepared->read_only();
  s.changing = !s.reading_only;
  s.returning = !prepared->columns().empty();
  if (s.changing) s.head = write_head(statement);
  // SQLite forgets an interrupt that precedes the first step. It has to see later ones itself, in order to roll back.
  int rc = s.interrupted ? SQLITE_INTERRUPT : prepared->step();
  for (; rc == SQLITE_ROW; rc = prepared->step()) {
    const std::vector<Cell>& row = prepared->row();
    if (prepared->misread()) {
      s.failure = {Error::internal, "the exact types of this result were misjudged; name its columns with CAST"};
      break;
    }
    if (!*gave_rows) sink.columns(s.resolved.as_written(prepared->columns()));
    *gave_rows = true;
    sink.row(row);
  }
  // A result without rows still has column names.
  if (rc == SQLITE_DONE && !*gave_rows && !prepared->columns().empty())
    sink.columns(s.resolved.as_written(prepared->columns()));
  const std::string why = rc == SQLITE_DONE ? "" : sqlite3_errmsg(s.db);
  prepared.reset();
  s.locking_clause.reset();
  s.reading_only = true;
  if (rc == SQLITE_DONE) {
    if (was_outside && in_transaction()) s.opening = statement;
    sink.done();
    for (const std::string& warning : s.warnings) sink.warning(warning);
    return {};
  }
  if (s.interrupted && s.failure.error != Error::outcome_unknown) return {Error::cancelled, "interrupted"};
  if (s.failure) return s.failure;
  if (why.starts_with("no such savepoint")) return {Error::no_such_mark, why};
  return {rc == SQLITE_CONSTRAINT ? Error::row_exists : Error::bad_definition, why};
}

Failure Session::start_transaction(const std::string& statement, Sink& sink) {
  const Result<bool> snapshot = parse_start_transaction(statement);
  if (!snapshot) return snapshot.failure();
  if (!*snapshot || in_transaction()) return one("BEGIN", sink);  // which refuses a second transaction
  const Result<Epoch> begun = begin_snapshot(*state_);
  if (begun) sink.done();
  return begun.failure();
}

Failure Session::wait_for(Result<Version> done) {
  return done ? Waits(*state_, *schema_, false).await(*done) : done.failure();
}

// PRAGMA durable, PRAGMA durable = on|off: in SQLite's manner, for scripts.
Failure Session::pragma_durable(const std::string& statement, Sink& sink) {
  std::vector<std::string> w = words(statement);
  std::erase(w, ";");
  const bool set = (w.size() == 4 && w[2] == "=") || (w.size() == 5 && w[2] == "(" && w[4] == ")");
  if (set) {
    const bool on = w[3] == "ON" || w[3] == "1" || w[3] == "TRUE" || w[3] == "YES";
    const bool off = w[3] == "OFF" || w[3] == "0" || w[3] == "FALSE" || w[3] == "NO";
    if (!on && !off) return {Error::bad_definition, "PRAGMA durable is on or off, not '" + unquoted(w[3]) + "'"};
    state_->durable = on;
    return {};
  }
  if (w.size() != 2) return {Error::bad_definition, "PRAGMA durable takes '= on' or '= off', or nothing"};
  std::vector<Cell> cells(1);
  cells[0].kind = Cell::Kind::integer;
  cells[0].integer = state_->durable ? 1 : 0;
  cells[0].bytes = state_->durable ? "1" : "0";
  sink.columns({"durable"});
  sink.row(cells);
  sink.done();
  return {};
}

DefinitionContext Session::definition_context(const meta::Catalog& catalog) const {
  return {.catalog = &catalog, .home = state_->resolved.home, .foreign_key_checks = foreign_key_checks()};
}

Result<Version> Session::create(CreateTable create, Sink& sink) {
  if (Failure f = check_is_no_view(*state_->cluster, create.table))
    return create.if_not_exists ? Version{0} : Result<Version>(f);
  const auto made = schema_->create_table(create.table, create.if_not_exists);
  for (std::size_t i = 0; made && *made != 0 && i < create.warnings.size(); i++)
    sink.warning("table '" + create.table.name + "': " + create.warnings[i]);
  return made;
}

Failure Session::create_table(const std::string& statement, Sink& sink) {
  if (in_transaction()) return {Error::schema_busy, "tables cannot be created between BEGIN and COMMIT"};
  if (!is_utf8(statement)) return {Error::bad_definition, "the definition is not UTF-8: names and defaults must be"};
  state_->refresh_catalog();
  const auto parsed = parse_create_table(statement, definition_context(*state_->cluster->catalog()));
  return parsed ? in_turn([&] { return wait_for(create(*parsed, sink)); }) : parsed.failure();
}

Failure Session::create_table_as(const CreateAs& create, Sink& sink) {
  if (in_transaction()) return {Error::schema_busy, "tables cannot be created between BEGIN and COMMIT"};
  if (create.local) return {Error::illegal_change, "write CREATE TEMP TABLE for a table that is not the cluster's"};
  follow_catalog(*state_, create.query);
  auto definition = definition_for(*state_, create);
  if (!definition) return definition.failure();
  auto parsed = parse_create_table(*definition, definition_context(*state_->cluster->catalog()));
  if (!parsed) return parsed.failure();
  const auto insert = insert_for(*state_, create, parsed->table);
  if (!insert) return insert.failure();
  const auto made = this->create({parsed->table, create.if_not_exists, parsed->warnings}, sink);
  if (made && *made == 0) return {};  // it was there
  if (Failure f = wait_for(made)) return f;
  Failure f = one(*insert, sink);
  if (!f) return f;
  if (Failure g = wait_for(schema_->drop_table(parsed->table.name, true))) {
    f.text = f.sentence() + "; table '" + parsed->table.name + "' exists, but is empty: " + g.sentence();
  }
  return f;
}

// Repeats a change while a job holds its table, or another change has come first.
Failure Session::in_turn(const std::function<Failure()>& change) {
  Waits waits(*state_, *schema_, true);
  const auto request = [&]() -> Result<Version> {
    const Failure f = change();
    if (!f) return Version{0};
    return f.error == Error::version_moved && !state_->interrupted ? Failure{Error::schema_busy, {}} : f;
  };
  return schema::Executor(*schema_, *state_->cluster, waits).in_turn(request);
}

Failure Session::alter_table(const std::string& statement, Sink& sink) {
  if (in_transaction()) return {Error::schema_busy, "tables cannot be changed between BEGIN and COMMIT"};
  if (!is_utf8(statement)) return {Error::bad_definition, "the definition is not UTF-8: names and defaults must be"};
  Failure failure;
  in_turn([&] {
    state_->cluster->refresh();
    const auto catalog = state_->cluster->catalog();
    auto alter = parse_alter(statement, *catalog, state_->time_now(), definition_context(*catalog));
    failure = alter.failure();
    if (failure) return failure;
    if (alter->change && alter->change->change == meta::AlterTable::Change::rename_table) {
      alter->change->database = state_->resolved.home.name;
      if (alter->table) failure = check_new_name(*state_->cluster, *alter->table, *alter->change);
      if (!alter->explain && !dry_run_) objects::identify_old_triggers(*state_->cluster);
    }
    if (!failure && alter->table) failure = carry_out(*alter, sink);
    for (std::size_t i = 0; !failure && i < alter->warnings.size(); i++) sink.warning(alter->warnings[i]);
    return alter->nowait && failure.error == Error::schema_busy ? Failure{} : failure;
  });
  return failure;
}

// A change of the schema is durable at once. Before it destroys rows, the copy that was made of them has to be, too.
Failure Session::secure_commits() {
  constexpr Time kRecent = 3600 * kSecond;
  client::Cluster& cluster = *state_->cluster;
  std::erase_if(state_->undoable, [&](const auto& commit) { return cluster.now() - commit.second > kRecent; });
  Failure f = cluster.wait_for_disks(2 * kSecond);
  const bool down = f.error == Error::unreachable || f.error == Error::single_user;  // for this session
  if (f && down && state_->undoable.empty()) {
    f = {};
  } else if (f && !state_->interrupted) {
    f = cluster.wait_for_disks();
  }
  if (state_->interrupted) return {Error::cancelled, "interrupted"};
  if (f || state_->undoable.empty()) return f;
  if (std::exchange(state_->undoable, {}).begin()->first >= client::last_restart(*cluster.catalog())) return {};
  return {
      Error::illegal_change,
      "a restart of the cluster may have undone commits of this session; check them before you repeat this statement"};
}

Failure Session::carry_out(const Alter& alter, Sink& sink) {
  using enum Schema::Until;
  const Schema::Until until = alter.explain || dry_run_ ? planned : alter.nowait ? started : ended;
  const bool destroys = !alter.change || alter.change->change == meta::AlterTable::Change::truncate;
  if (Failure f = destroys && until != planned ? secure_commits() : Failure{}) return f;
  Waits waits(*state_, *schema_, false);  // the statement is parsed again after a wait
  schema::Executor executor(*schema_, *state_->cluster, waits);
  const Version before = state_->cluster->catalog()->version;
  if (alter.change && until != planned) {
    const bool builds = alter.change->change == meta::AlterTable::Change::add_index;
    const Failure room = builds ? executor.change(*alter.table, alter.whole, planned).failure() : Failure{};
    if (room.error == Error::not_enough_memory) return room;
    // In the feed, a change precedes the commits that are not durable yet.
    if (!destroys) state_->cluster->wait_for_disks(2 * kSecond);
    if (Failure f = wait_for(schema_->alter_table(*alter.change, *alter.table))) return f;
    if (Failure f = until == ended && builds ? executor.await_indexes(alter.table->name) : Failure{}) return f;
    if (Failure f = until == ended ? executor.await_columns(alter.table->name, before) : Failure{}) return f;
  } else {
    const auto done = executor.change(*alter.table, alter.whole, until);
    if (!done) return done.failure();
    if (until != ended) show_row(done->report, sink);
  }
  using enum meta::AlterTable::Change;
  const bool redefines = !alter.change || alter.change->change == rename_table || alter.change->change == rename_column;
  if (until == ended && redefines) state_->cluster->sleep(kCatalogTrusted + limits::kBeat);
  return {};
}

Failure Session::drop_table(const std::string& statement) {
  if (in_transaction()) return {Error::schema_busy, "tables cannot be dropped between BEGIN and COMMIT"};
  auto drop = parse_drop_table(statement);
  if (!drop) return drop.failure();
  if (drop->names.size() > 1 && std::ranges::any_of(drop->names, [&](auto& n) { return state_->is_temporary(n); }))
    return {Error::illegal_change, "drop a temporary table in a statement of its own"};
  state_->cluster->refresh();
  const auto catalog = state_->cluster->catalog();
  const auto steps = plan_drops(*drop, *catalog, foreign_key_checks());
  if (!steps) return steps.failure();
  const bool any = std::ranges::any_of(drop->names, [&](const auto& name) { return catalog->table(name) != nullptr; });
  if (Failure f = any ? secure_commits() : Failure{}) return f;
  if (any) objects::identify_old_triggers(*state_->cluster);
  for (const meta::DropTable& step : *steps) {
    const auto change = [&] {
      return wait_for(step.unchecked ? schema_->drop_parent(step.name)
                                     : schema_->drop_table(step.name, step.if_exists));
    };
    if (Failure f = in_turn(change)) return f;
  }
  return {};
}

}  // namespace ndb::sql
