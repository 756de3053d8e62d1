#include "sql/alter.h"

#include <algorithm>

#include "base/text.h"
#include "client/text.h"
#include "sql/definition.h"
#include "sql/scratch.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

using Alter = meta::AlterTable::Change;

Failure cannot(std::string why) { return {Error::bad_definition, std::move(why)}; }

// Walks over the tokens of a statement.
class TokenReader {
 public:
  explicit TokenReader(std::string_view statement) : all_(tokens(statement)) {
    while (!all_.empty() && all_.back().text == ";") all_.pop_back();
  }
  bool at_end() const { return at_ >= all_.size(); }
  bool is(std::string_view word) const {
    return !at_end() && all_[at_].kind == Token::Kind::word && same_name(all_[at_].text, word);
  }
  bool take(std::string_view word) {
    if (!is(word)) return false;
    at_++;
    return true;
  }
  bool take(std::initializer_list<std::string_view> words) {
    const std::size_t before = at_;
    for (const std::string_view w : words) {
      if (!take(w)) return at_ = before, false;
    }
    return true;
  }
  // A name, perhaps behind that of a schema.
  std::string name() {
    std::string n = at_end() ? std::string() : unquoted(std::string(all_[at_++].text));
    if (at_ + 1 < all_.size() && all_[at_].text == ".") {
      n = unquoted(std::string(all_[at_ + 1].text));
      at_ += 2;
    }
    return n;
  }
  // The rest as it stands.
  std::string rest() const {
    if (at_end()) return {};
    const char* begin = all_[at_].text.data();
    return {begin, static_cast<std::size_t>(all_.back().text.data() + all_.back().text.size() - begin)};
  }

 private:
  std::vector<Token> all_;
  std::size_t at_ = 0;
};

const meta::Table* named(const meta::Catalog& catalog, const std::string& name, Failure* why) {
  const meta::Table* t = catalog.table(name);
  if (t == nullptr) *why = {Error::no_such_table, "no such table: " + name};
  return t;
}

Result<meta::AlterTable> create_index(TokenReader& w, const meta::Catalog& catalog) {
  meta::AlterTable a;
  a.change = Alter::add_index;
  a.if_needed = w.take({"IF", "NOT", "EXISTS"});
  const std::string index = w.name();
  if (!w.take("ON")) return cannot("write CREATE INDEX name ON table (columns)");
  a.table = w.name();
  Failure why;
  const meta::Table* t = named(catalog, a.table, &why);
  if (t == nullptr) return why;
  auto parsed = parse_index({index, w.rest()}, *t);
  if (!parsed) return parsed.failure();
  a.index = std::move(*parsed);
  return a;
}

// SQLite's statement names no table: the only one that has such an index.
Result<meta::AlterTable> drop_index(TokenReader& w, const meta::Catalog& catalog) {
  meta::AlterTable a;
  a.change = Alter::drop_index;
  a.if_needed = w.take({"IF", "EXISTS"});
  a.name = w.name();
  if (w.take("ON")) a.table = w.name();
  if (!w.at_end()) return cannot("write DROP INDEX name, or DROP INDEX name ON table");
  if (!a.table.empty()) return a;
  for (const auto& [id, t] : catalog.tables) {
    const auto same = [&](const auto& i) { return same_name(i.name, a.name); };
    if (std::none_of(t->ordered.begin(), t->ordered.end(), same)) continue;
    if (!a.table.empty()) {
      return cannot("tables '" + a.table + "' and '" + t->name + "' have an index '" + a.name + "': write DROP INDEX " +
                    a.name + " ON one of them");
    }
    a.table = t->name;
  }
  if (a.table.empty() && !a.if_needed) return Failure{Error::no_such_index, "no such index: " + a.name};
  return a;
}

Result<meta::AlterTable> add_column(meta::AlterTable a, const std::string& definition, const std::string& now) {
  auto parsed = parse_create_table("CREATE TABLE t (\"ndb key\" INT PRIMARY KEY, " + definition + ")");
  if (!parsed) return parsed.failure();
  const meta::Table& t = parsed->table;
  if (t.columns.size() != 2 || !t.unique.empty() || !t.ordered.empty() || t.primary_key[0] != 0)
    return cannot("ALTER TABLE adds one column, without indexes: write CREATE INDEX after it");
  a.change = Alter::add_column;
  a.column = t.columns[1];
  meta::Column& c = a.column;
  if (!c.default_value && !c.now_by_default) return a;
  store::Value value;
  std::string scratch;
  const std::string text = c.now_by_default ? time_for(c, now) : *c.default_value;
  std::string stored(store::is_variable(c.type) ? 0 : store::stored_bytes(c), 0);
  Error e = client::value_from_text(c, text, &value, &scratch);
  if (e == Error::ok && store::is_variable(c.type))
    stored = value.bytes;
  else if (e == Error::ok)
    e = store::to_stored(c, value, stored.data());
  if (e != Error::ok) return cannot("column '" + c.name + "': its default '" + text + "' is not a value of its type");
  c.old_rows = std::move(stored);
  return a;
}

Result<meta::AlterTable> alter_table(TokenReader& w, const meta::Catalog& catalog, const std::string& now) {
  meta::AlterTable a;
  a.table = w.name();
  Failure why;
  const meta::Table* t = named(catalog, a.table, &why);
  if (t == nullptr) return why;
  if (w.take({"RENAME", "TO"}) || w.take({"RENAME", "AS"})) {
    a.change = Alter::rename_table;
    a.new_name = w.name();
  } else if (w.take("RENAME")) {
    w.take("COLUMN");
    a.change = Alter::rename_column;
    a.name = w.name();
    if (!w.take("TO")) return cannot("write ALTER TABLE name RENAME COLUMN name TO name");
    a.new_name = w.name();
  } else if (w.take({"ADD", "INDEX"}) || w.take({"ADD", "KEY"})) {
    const std::string name = w.rest()[0] == '(' ? std::string() : w.name();
    auto index = parse_index({name, w.rest()}, *t);
    if (!index) return index.failure();
    a.change = Alter::add_index;
    a.index = std::move(*index);
    return a;
  } else if (w.take({"DROP", "INDEX"}) || w.take({"DROP", "KEY"})) {
    a.change = Alter::drop_index;
    a.name = w.name();
  } else if (w.take("ADD")) {
    w.take("COLUMN");
    return add_column(std::move(a), w.rest(), now);
  } else {
    return cannot(
        "ALTER TABLE can ADD and RENAME a column, RENAME the table, ADD and DROP an INDEX; for other changes, create a "
        "new table with CREATE TABLE .. AS SELECT");
  }
  if (!w.at_end()) return cannot("'" + w.rest() + "' has no meaning here");
  return a;
}

}  // namespace

std::vector<IndexClause> cut_out_indexes(std::string* create_table) {
  std::vector<IndexClause> clauses;
  const std::string statement = *create_table;
  const std::vector<Token> all = tokens(statement);
  const auto begin_of = [&](std::size_t i) { return static_cast<std::size_t>(all[i].text.data() - statement.data()); };
  std::string kept;
  std::size_t copied = 0;
  int depth = 0;
  for (std::size_t i = 0; i < all.size(); i++) {
    depth += all[i].text == "(" ? 1 : all[i].text == ")" ? -1 : 0;
    const bool behind = i > 0 && (all[i - 1].text == "," || (all[i - 1].text == "(" && depth == 1));
    if (depth != 1 || !behind || all[i].kind != Token::Kind::word || !same_name(all[i].text, "INDEX")) continue;
    std::size_t at = i + 1;  // to the end of the clause
    IndexClause c;
    if (at < all.size() && all[at].text != "(") c.name = unquoted(std::string(all[at++].text));
    const std::size_t columns = at;
    for (int inside = 0; at < all.size(); at++) {
      inside += all[at].text == "(" ? 1 : all[at].text == ")" ? -1 : 0;
      if (inside < 0 || (inside == 0 && all[at].text == ",")) break;
    }
    if (at >= all.size() || columns == at) break;  // SQLite says what is wrong
    c.columns = statement.substr(begin_of(columns), begin_of(at) - begin_of(columns));
    clauses.push_back(std::move(c));
    const bool first = all[i - 1].text == "(";  // then the comma behind it goes, else the one before
    kept += statement.substr(copied, begin_of(first ? i : i - 1) - copied);
    copied = begin_of(at) + (first && all[at].text == "," ? 1 : 0);
    i = at - 1;
  }
  *create_table = kept + statement.substr(copied);
  return clauses;
}

Result<meta::OrderedIndex> parse_index(const IndexClause& clause, const meta::Table& t) {
  Scratch db;
  std::string columns;
  for (const meta::Column& c : t.columns) columns += (columns.empty() ? "" : ", ") + quoted(c.name);
  if (Failure f = db.run("CREATE TABLE t (" + columns + ")")) return f;
  if (Failure f = db.run("CREATE INDEX i ON t " + clause.columns)) return f;
  meta::OrderedIndex index;
  Failure refused;
  db.query("PRAGMA index_list(t)", [&](sqlite3_stmt* s) {
    if (sqlite3_column_int(s, 4) != 0) refused = cannot("an index of some rows only (WHERE) is not supported");
  });
  db.query("PRAGMA index_xinfo(i)", [&](sqlite3_stmt* s) {
    if (sqlite3_column_int(s, 5) == 0) return;
    const int column = sqlite3_column_int(s, 1);
    if (column < 0) refused = cannot("an index takes columns, not expressions");
    if (text(s, 4) != "BINARY") refused = cannot("COLLATE " + text(s, 4) + " is not supported by this cluster");
    index.parts.push_back({static_cast<std::uint16_t>(column), sqlite3_column_int(s, 3) != 0});
  });
  if (refused) return refused;
  index.name = clause.name.empty() ? meta::default_index_name(t, index.parts) : clause.name;
  return index;
}

bool alters_table(const std::vector<std::string>& w) {
  if (w.empty()) return false;
  if (w[0] == "ALTER" || w[0] == "TRUNCATE") return true;
  return w.size() > 1 && (w[0] == "CREATE" || w[0] == "DROP") && w[1] == "INDEX";
}

Result<meta::AlterTable> parse_alter(const std::string& statement, const meta::Catalog& catalog,
                                     const std::string& now) {
  TokenReader w(statement);
  if (w.take({"CREATE", "INDEX"})) return create_index(w, catalog);
  if (w.take({"DROP", "INDEX"})) return drop_index(w, catalog);
  if (w.take({"ALTER", "TABLE"})) return alter_table(w, catalog, now);
  if (!w.take("TRUNCATE")) return cannot("only tables can be altered");
  w.take("TABLE");
  meta::AlterTable a;
  a.change = Alter::truncate;
  a.table = w.name();
  if (!w.at_end()) return cannot("write TRUNCATE TABLE name");
  return a;
}

}  // namespace ndb::sql
