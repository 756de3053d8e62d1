#include "sql/maintenance.h"

#include "client/inspection.h"
#include "meta/declared.h"
#include "schema/instant.h"
#include "sql/ddl/alter.h"
#include "sql/state.h"
#include "sql/ddl/table_options.h"
#include "sql/token_reader.h"

namespace ndb::sql {

namespace {

using MaybeMaintenance = std::optional<Maintenance>;

Result<MaybeMaintenance> parse_optimise(TokenReader& w) {
  const Failure usage{Error::bad_definition, "write OPTIMIZE TABLE name, name .."};
  if (!w.take("NO_WRITE_TO_BINLOG")) w.take("LOCAL");
  if (!w.take("TABLE")) w.take("TABLES");
  Maintenance m{Maintenance::Kind::optimise, {}};
  do {
    if (w.peek().kind == Token::Kind::sign) return usage;
    m.tables.push_back(w.name());
  } while (w.take(","));
  if (!w.at_end()) return usage;
  return MaybeMaintenance(std::move(m));
}

Result<MaybeMaintenance> parse_reorganise(TokenReader& w) {
  const bool explains = w.take("EXPLAIN");
  if (!w.take({"ALTER", "TABLE"}) && !w.take({"ALTER", "ONLINE", "TABLE"})) return MaybeMaintenance();
  Maintenance m{Maintenance::Kind::reorganise, {w.name()}};
  const bool nowait = w.take("NOWAIT");
  DefinitionContext context;
  std::size_t reorganises = 0, others = 0;
  for (const std::string& clause : w.list()) {
    TokenReader c(clause);
    const auto how = take_algorithm_or_lock(c, context);
    if (!how) return how.failure();
    if (c.take({"REORGANIZE", "PARTITION"})) {
      reorganises++;
      if (!c.at_end())
        return {Error::bad_definition, "REORGANIZE PARTITION takes no list: the cluster places the rows"};
    } else if (!*how || !c.at_end()) {
      others++;
    }
  }
  if (reorganises == 0) return MaybeMaintenance();
  if (reorganises + others > 1) return {Error::bad_definition, "REORGANIZE PARTITION needs a statement of its own"};
  if (explains) return {Error::bad_definition, "'ndb-reorg plan' shows what REORGANIZE PARTITION would move"};
  if (nowait) return {Error::bad_definition, "REORGANIZE PARTITION always waits; 'ndb-reorg start' does not"};
  if (context.algorithm == Algorithm::instant || context.algorithm == Algorithm::nocopy)
    return {Error::bad_definition, "REORGANIZE PARTITION moves rows; write ALGORITHM=INPLACE"};
  m.warnings = std::move(context.warnings);
  return MaybeMaintenance(std::move(m));
}

// In MySQL's form.
void report_optimised(const std::vector<std::string>& tables, Sink& sink) {
  sink.columns({"Table", "Op", "Msg_type", "Msg_text"});
  for (const std::string& table : tables) {
    std::vector<Cell> cells;
    for (const Bytes text : {Bytes(table), Bytes("optimize"), Bytes("status"), Bytes("OK")})
      cells.push_back({.kind = Cell::Kind::text, .bytes = text});
    sink.row(cells);
  }
  sink.done();
}

}  // namespace

Result<MaybeMaintenance> parse_maintenance(const std::string& statement, const std::string& first_word) {
  if (first_word != "OPTIMIZE" && first_word != "ALTER" && first_word != "EXPLAIN") return MaybeMaintenance();
  TokenReader w(statement);
  return w.take("OPTIMIZE") ? parse_optimise(w) : parse_reorganise(w);
}

// Rebuilds a table whose columns were dropped or moved instantly.
Failure Session::store_as_declared(const std::string& table, Sink& sink) {
  state_->cluster->refresh();
  const auto catalog = state_->cluster->catalog();
  const meta::Table* t = catalog->table(table);
  if (t == nullptr || is_stored_as_declared(*t)) return {};
  if (!t->fulltext.empty()) {
    sink.warning(fmt::format("only MariaDB can rebuild table '{}', because it has a full-text index", t->name));
    return {};
  }
  const Result<meta::TableChange> change = schema::change_to_declared(*t);
  if (!change) return change.failure();
  return carry_out({catalog->tables.at(t->id), change->table, std::nullopt, *change}, sink);
}

Failure Session::maintain(const Maintenance& m, Sink& sink) {
  const bool optimises = m.kind == Maintenance::Kind::optimise;
  const char* verb = optimises ? "optimised" : "reorganised";
  if (dry_run_ && optimises) return {Error::illegal_change, "--dry-run takes only ALTER TABLE and CREATE INDEX"};
  if (dry_run_) return {Error::illegal_change, "'ndb-reorg plan' shows what REORGANIZE PARTITION would move"};
  if (in_transaction()) return {Error::schema_busy, fmt::format("tables cannot be {} between BEGIN and COMMIT", verb)};
  for (const std::string& name : m.tables) {
    if (!optimises || state_->is_temporary(name)) break;
    if (Failure f = in_turn([&] { return store_as_declared(name, sink); })) return f;
  }
  state_->cluster->refresh();
  const auto catalog = state_->cluster->catalog();
  std::vector<TableId> ids;
  std::vector<std::string> names;
  for (const std::string& name : m.tables) {
    if (state_->is_temporary(name))
      return {Error::illegal_change, fmt::format("only tables of the cluster can be {}", verb)};
    const meta::Table* t = catalog->table(name);
    if (t == nullptr || t->owner != 0) return {Error::no_such_table, "no such table: " + name};
    ids.push_back(t->id);
    names.push_back(t->name);
  }
  const auto interrupted = [&] { return state_->interrupted; };
  if (Failure f = optimises ? client::compact_memory(*state_->cluster, ids, interrupted)
                            : in_turn([&] { return wait_for(schema_->reorganise_table(names[0], interrupted)); }))
    return f;
  if (optimises) report_optimised(names, sink);
  for (const std::string& warning : m.warnings) sink.warning(warning);
  return {};
}

}  // namespace ndb::sql
