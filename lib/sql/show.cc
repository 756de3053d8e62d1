#include "sql/show.h"

#include <algorithm>

#include "base/text.h"
#include "meta/declared.h"
#include "sql/ddl/definition.h"
#include "sql/info_tables.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

using Texts = std::vector<std::optional<std::string>>;

void give(Sink& sink, const std::vector<std::string>& columns, const std::vector<Texts>& rows) {
  sink.columns(columns);
  for (const Texts& row : rows) {
    std::vector<Cell> cells(row.size());
    for (std::size_t i = 0; i < row.size(); i++) {
      if (!row[i]) continue;
      cells[i].kind = Cell::Kind::text;
      cells[i].bytes = *row[i];
    }
    sink.row(cells);
  }
  sink.done();
}

// PRI: part of the primary key; UNI: the only column of a unique index; MUL: one of several, or the first one of an
// ordered index.
std::string key_of(const meta::Table& t, std::uint16_t column) {
  auto has = [&](const std::vector<std::uint16_t>& columns) {
    return std::find(columns.begin(), columns.end(), column) != columns.end();
  };
  if (has(t.primary_key)) return "PRI";
  std::string key;
  for (const meta::UniqueIndex& u : t.unique) {
    if (has(u.columns)) key = u.columns.size() == 1 ? "UNI" : key.empty() ? "MUL" : key;
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    if (key.empty() && i.parts[0].column == column) key = "MUL";
  }
  return key;
}

void describe(const meta::Table& t, Sink& sink) {
  std::vector<Texts> rows;
  for (const std::uint16_t i : declared_columns(t)) {
    const meta::Column& c = t.columns[i];
    if (c.hidden) continue;
    rows.push_back({c.name, full_type(t, c), c.nullable ? "YES" : "NO", key_of(t, i),
                    c.now_by_default ? std::optional<std::string>("CURRENT_TIMESTAMP") : c.default_value});
  }
  give(sink, {"Field", "Type", "Null", "Key", "Default"}, rows);
}

void show_indexes(const meta::Table& t, Sink& sink) {
  std::vector<Texts> rows;
  const auto add = [&](const meta::OrderedIndex& index, const char* kind, bool ready) {
    std::string columns;
    for (const auto& p : index.parts) {
      columns += (columns.empty() ? "" : ", ") + t.columns[p.column].name;
      columns += (p.prefix == 0 ? "" : fmt::format("({})", p.prefix)) + (p.descending ? " DESC" : "");
    }
    rows.push_back({index.name, kind, columns, ready ? "ready" : "being built"});
  };
  if (t.hidden_key() < 0 && !t.primary_key.empty()) add(parts_of({"PRIMARY", t.primary_key}), "unique", true);
  for (const meta::UniqueIndex& u : t.unique) add(parts_of(u), "unique", true);
  for (const meta::OrderedIndex& i : t.ordered) add(i, i.global ? "global" : "ordered", i.ready);
  for (const meta::FullTextIndex& i : t.fulltext) add(parts_of({i.name, i.columns}), "full-text", true);
  give(sink, {"Index", "Kind", "Columns", "State"}, rows);
}

// The columns of an index, of whatever table. An empty list: there is no such index.
void index_info(const meta::Catalog& catalog, const std::string& name, bool more, Sink& sink) {
  std::vector<Texts> rows;
  const auto add = [&](const meta::Table& t, std::uint16_t column, bool descending) {
    const int place = as_declared(t).column(t.columns[column].name);
    Texts row{std::to_string(rows.size()), std::to_string(place), t.columns[column].name};
    if (more) row.insert(row.end(), {descending ? "1" : "0", "BINARY", "1"});
    rows.push_back(std::move(row));
  };
  for (const auto& [id, t] : catalog.tables) {
    for (const meta::UniqueIndex& u : t->unique) {
      if (!rows.empty() || !same_name(u.name, name)) continue;
      for (const std::uint16_t c : u.columns) add(*t, c, false);
    }
    for (const meta::OrderedIndex& i : t->ordered) {
      if (!rows.empty() || !same_name(i.name, name)) continue;
      for (const auto& p : i.parts) add(*t, p.column, p.descending);
    }
  }
  std::vector<std::string> columns{"seqno", "cid", "name"};
  if (more) columns.insert(columns.end(), {"desc", "coll", "key"});
  give(sink, columns, rows);
}

// PRAGMA index_list(table), index_info(index), index_xinfo(index), also with =. Nothing: another statement, or a table
// that SQLite has itself.
std::optional<Failure> pragma_index(client::Cluster& cluster, const std::string& statement, Sink& sink) {
  auto all = tokens(statement);
  while (!all.empty() && all.back().text == ";") all.pop_back();
  if (all.size() < 4 || !same_name(all[0].text, "PRAGMA")) return {};
  const std::string what = lowered(std::string(all[1].text)), name = unquoted(std::string(all[3].text));
  const auto catalog = cluster.catalog();
  if (what == "index_info" || what == "index_xinfo") {
    index_info(*catalog, name, what == "index_xinfo", sink);
    return Failure{};
  }
  const meta::Table* t = what == "index_list" ? catalog->table(name) : nullptr;
  if (t == nullptr) return {};
  std::vector<Texts> rows;
  for (const meta::UniqueIndex& u : t->unique) rows.push_back({std::to_string(rows.size()), u.name, "1", "u", "0"});
  for (const meta::OrderedIndex& i : t->ordered) rows.push_back({std::to_string(rows.size()), i.name, "0", "c", "0"});
  give(sink, {"seq", "name", "unique", "origin", "partial"}, rows);
  return Failure{};
}

}  // namespace

void show_row(const std::vector<std::pair<std::string, std::string>>& named, Sink& sink) {
  std::vector<std::string> names;
  Texts values;
  for (const auto& [name, value] : named) {
    names.push_back(name);
    values.push_back(value);
  }
  give(sink, names, {values});
}

void show_warnings(const std::vector<std::string>& warnings, Sink& sink) {
  std::vector<Texts> rows;
  for (const std::string& warning : warnings) rows.push_back({warning});
  give(sink, {"Warning"}, rows);
}

std::optional<Failure> show(client::Cluster& cluster, const std::string& statement, Sink& sink,
                            std::string_view current) {
  auto w = words(statement);
  std::erase(w, ";");
  if (w.size() > 3 && w[0] == "PRAGMA") return pragma_index(cluster, statement, sink);
  if (w.empty() || (w[0] != "SHOW" && w[0] != "DESCRIBE" && w[0] != "DESC")) return {};
  const bool create = w.size() == 4 && w[0] == "SHOW" && w[1] == "CREATE" && w[2] == "TABLE";
  const bool from = w.size() == 4 && w[0] == "SHOW" && w[2] == "FROM";
  const bool columns = from && w[1] == "COLUMNS", indexes = from && (w[1] == "INDEX" || w[1] == "INDEXES");
  if (!create && !columns && !indexes && (w[0] == "SHOW" || w.size() != 2)) {
    return Failure{
        Error::bad_definition,
        "write SHOW TABLES, SHOW CREATE TABLE name, SHOW COLUMNS FROM name, SHOW INDEX FROM name or DESCRIBE "
        "name"};
  }
  auto all = tokens(statement);  // names as they were written
  while (all.back().text == ";") all.pop_back();
  const std::string name = unquoted(std::string(all.back().text));
  auto t = cluster.table(name);
  if (const info::Table* built_in = t ? nullptr : info_table(name)) {
    if (create) return Failure{Error::illegal_change, "no statement creates " + name + "; DESCRIBE lists its columns"};
    return (indexes ? show_indexes : describe)(definition_of(*built_in), sink), Failure{};
  }
  if (!t) return t.failure();
  if (create)
    give(sink, {"Table", "Create Table"},
         {{t->name(), create_statement(t->definition(), cluster.catalog().get(), current)}});
  else if (indexes)
    show_indexes(t->definition(), sink);
  else
    describe(t->definition(), sink);
  return Failure{};
}

}  // namespace ndb::sql
