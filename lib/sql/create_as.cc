#include "sql/create_as.h"

#include "base/text.h"
#include "meta/listed.h"
#include "sql/definition.h"
#include "sql/statement.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

constexpr int kRowsLookedAt = 1000;  // for a value of every column

struct Column {
  std::string name, type;
  std::string table, origin;  // the column of a table that it is
};

// What SQLite knows of the columns of a query.
std::vector<Column> columns_of(sqlite3* db, const std::string& query) {
  sqlite3_stmt* s = nullptr;
  sqlite3_prepare_v2(db, query.c_str(), -1, &s, nullptr);
  std::vector<Column> columns(static_cast<std::size_t>(sqlite3_column_count(s)));
  auto text = [](const char* t) { return std::string(t == nullptr ? "" : t); };
  for (int i = 0; i < sqlite3_column_count(s); i++) {
    columns[static_cast<std::size_t>(i)] = {text(sqlite3_column_name(s, i)), text(sqlite3_column_decltype(s, i)),
                                            text(sqlite3_column_table_name(s, i)),
                                            text(sqlite3_column_origin_name(s, i))};
  }
  sqlite3_finalize(s);
  return columns;
}

std::string type_name(ValueType t) {
  const std::string fraction = t.digits > 0 ? fmt::format("({})", std::min(t.digits, 6)) : "";
  switch (t.kind) {
    case Kind::whole:
    case Kind::decimal:
      return fmt::format("DECIMAL(65,{})", t.digits);
    case Kind::integer:
      return "BIGINT";
    case Kind::time:
    case Kind::datetime:
      return std::string(name_of(t.kind)) + fraction;
    case Kind::date:
      return "DATE";
    case Kind::text:  // or bytes
    case Kind::any:
      break;
  }
  return "";
}

std::string type_name(const Cell& c) {
  switch (c.kind) {
    case Cell::Kind::integer:
      return "BIGINT";
    case Cell::Kind::real:
      return "DOUBLE";
    case Cell::Kind::text:
      return "TEXT";
    case Cell::Kind::blob:
      return "BLOB";
    case Cell::Kind::decimal:
    case Cell::Kind::null:
      break;
  }
  return "";
}

// SQLite declares the types of one branch of a UNION, and a calculation may give more digits than its type has.
void choose_types(Statement& query, bool united, std::vector<Column>& columns) {
  std::size_t unknown = 0;
  std::map<std::size_t, ValueType> calculated;  // decimals and times
  for (std::size_t i = 0; i < columns.size(); i++) {
    meta::Column c;
    const ValueType type = query.type(i);
    if (!columns[i].type.empty() && !parse_type(columns[i].type, &c)) {
      if (united && c.type == meta::Type::float32) columns[i].type = "DOUBLE";
      if (!type.exact() || type == type_of(c)) continue;
    }
    columns[i].type = type_name(type);
    unknown += columns[i].type.empty() ? 1 : 0;
    if (type.exact() && type.kind != Kind::date) calculated[i] = type;
  }
  for (int rows = 0; (!calculated.empty() || (unknown > 0 && rows++ < kRowsLookedAt)) && query.step() == SQLITE_ROW;) {
    const auto& cells = query.row();
    for (std::size_t i = 0; i < columns.size(); i++) {
      if (!columns[i].type.empty()) continue;
      const bool number = cells[i].kind == Cell::Kind::integer || cells[i].kind == Cell::Kind::real;
      columns[i].type = number && query.type(i).kind == Kind::text ? "TEXT" : type_name(cells[i]);
      unknown -= columns[i].type.empty() ? 0 : 1;
    }
    for (auto& [i, type] : calculated) {
      const std::size_t point = cells[i].bytes.find('.');
      if (point != Bytes::npos)
        type.digits = std::max(type.digits, static_cast<int>(cells[i].bytes.size() - point - 1));
    }
  }
  for (const auto& [i, type] : calculated) columns[i].type = type_name(type);
}

// The columns of the result that are the whole key of a table, or the first one.
std::vector<std::size_t> key_of(const meta::Catalog& catalog, const std::vector<Column>& columns) {
  for (const Column& of : columns) {
    const meta::Table* t = of.table.empty() ? nullptr : catalog.table(of.table);
    if (t == nullptr) continue;
    std::vector<std::size_t> key;
    for (const std::uint16_t k : t->primary_key) {
      for (std::size_t i = 0; i < columns.size(); i++) {
        if (columns[i].table != of.table || !same_name(columns[i].origin, t->columns[k].name)) continue;
        key.push_back(i);
        break;
      }
    }
    if (key.size() == t->primary_key.size()) return key;
  }
  return {0};
}

}  // namespace

std::optional<CreateAs> parse_create_as(std::string_view statement) {
  const auto all = tokens(statement);
  auto is = [&](std::size_t i, std::string_view word) { return i < all.size() && same_name(all[i].text, word); };
  CreateAs create;
  std::size_t at = 2;
  if (!is(0, "CREATE") || !is(1, "TABLE")) return {};
  create.if_not_exists = is(2, "IF");
  if (create.if_not_exists) at += 3;
  if (is(at + 1, ".")) {
    create.local = !same_name(unquoted(std::string(all[at].text)), "main");
    at += 2;
  }
  if (at >= all.size()) return {};
  create.table = all[at++].text;
  if (is(at, "(")) {
    const char* begin = all[at].text.data() + 1;
    int depth = 0;
    do depth += is(at, "(") ? 1 : is(at, ")") ? -1 : 0;
    while (++at < all.size() && depth > 0);
    if (depth > 0) return {};
    create.definitions.assign(begin, all[at - 1].text.data());
  }
  if (!is(at, "AS") || at + 1 >= all.size()) return {};
  create.query = statement.substr(static_cast<std::size_t>(all[at + 1].text.data() - statement.data()));
  return create;
}

Result<std::string> definition_for(Session::State& s, const CreateAs& create) {
  std::string out = "CREATE TABLE " + create.table + " (";
  const auto first = words(create.definitions, 1);
  const bool constraints =
      !first.empty() && (first[0] == "PRIMARY" || first[0] == "UNIQUE" || first[0] == "CONSTRAINT");
  if (!first.empty() && !constraints) return out + create.definitions + ")";
  Statement query(s);
  if (Failure f = query.prepare(create.query)) return f;
  if (!query.read_only() || query.columns().empty())
    return Failure{Error::bad_definition, "CREATE TABLE .. AS needs a query that only reads"};
  auto columns = columns_of(s.db, create.query);
  choose_types(query, std::ranges::count(words(create.query), "UNION") != 0, columns);
  std::string constraint = create.definitions;
  if (!constraints) {
    for (const std::size_t k : key_of(*s.cluster->catalog(), columns)) {
      constraint += (constraint.empty() ? "PRIMARY KEY (" : ", ") + quoted(columns[k].name);
    }
    constraint += ")";
  }
  for (const Token& t : tokens(constraint)) {  // a key has a length
    for (Column& c : columns) {
      if (c.type == "TEXT" && same_name(c.name, unquoted(std::string(t.text)))) c.type = "VARCHAR(255)";
    }
  }
  for (const Column& c : columns) out += quoted(c.name) + " " + (c.type.empty() ? "TEXT" : c.type) + ", ";
  return out + constraint + ")";
}

}  // namespace ndb::sql
