#include "sql/create_as.h"

#include "base/text.h"
#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/statement.h"
#include "sql/tokens.h"
#include "store/text.h"

namespace ndb::sql {

namespace {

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

// REQUIRES: an exact type.
std::string type_name(ValueType t) {
  const std::string fraction = t.digits > 0 ? fmt::format("({})", std::min(t.digits, 6)) : "";
  if (t.number()) return fmt::format("DECIMAL(65,{})", t.digits);
  return t.kind == Kind::date ? "DATE" : std::string(name_of(t.kind)) + fraction;
}

// Finds a type that holds all values of a column unchanged.
class Measure {
 public:
  Measure(ValueType type, std::optional<meta::Column> declared)
      : type_{type.kind, std::min<int>(type.digits, limits::kShortScaleMax)}, declared_(std::move(declared)) {}

  void see(const Cell& c) {
    constexpr std::int64_t kWholeDoubles = std::int64_t{1} << 53;
    if (c.kind == Cell::Kind::null) return;
    if (const std::size_t point = c.bytes.find('.'); type_.exact() && point != Bytes::npos)
      type_.digits = std::max(type_.digits, static_cast<int>(c.bytes.find_last_not_of('0') - point));
    large_ = large_ || (c.kind == Cell::Kind::integer && (c.integer > kWholeDoubles || c.integer < -kWholeDoubles));
    long_real_ =
        long_real_ || (c.kind == Cell::Kind::real && std::strtod(std::string(c.bytes).c_str(), nullptr) != c.real);
    kinds_.insert(c.kind);
    if (declared_ && !fits(c)) declared_.reset();
  }

  bool rounds(const std::string& type) const { return long_real_ && (type == "TEXT" || type == "BLOB"); }

  std::string name(const std::string& declared) const {
    if (declared_) return declared;
    if (type_.exact()) return type_name(type_);
    if (kinds_.contains(Cell::Kind::blob)) return "BLOB";
    const bool real = kinds_.contains(Cell::Kind::real);
    if (kinds_.contains(Cell::Kind::text) || type_.kind == Kind::text || (real && large_)) return "TEXT";
    return real ? "DOUBLE" : !kinds_.empty() || type_.kind == Kind::integer ? "BIGINT" : "TEXT";
  }

 private:
  bool fits(const Cell& c) const {
    using meta::Type;
    const Type t = declared_->type;
    const bool short_enough = is_long(t) || c.bytes.size() <= declared_->length;
    if (t == Type::float32) return c.kind == Cell::Kind::real && static_cast<float>(c.real) == c.real;
    if (t == Type::float64) return c.kind == Cell::Kind::real || (c.kind == Cell::Kind::integer && !large_);
    if (t == Type::binary) return c.kind == Cell::Kind::blob && c.bytes.size() == declared_->length;
    if (is_binary(t)) return c.kind == Cell::Kind::blob && short_enough;
    if (t == Type::character || t == Type::varchar || t == Type::text)
      return c.kind == Cell::Kind::text && short_enough && (t != Type::character || !c.bytes.ends_with(' '));
    store::Value v;
    std::string scratch;
    const bool of_its_kind = type_.exact() ? type_.digits <= declared_->scale : c.kind == Cell::Kind::integer;
    if (!of_its_kind || store::value_from_text(*declared_, c.bytes, &v, &scratch) != Error::ok) return false;
    std::string stored(store::stored_bytes(*declared_), '\0');
    return store::to_stored(*declared_, v, stored.data()) == Error::ok;
  }

  ValueType type_;
  std::optional<meta::Column> declared_;  // while all values fit it
  std::set<Cell::Kind> kinds_;
  bool large_ = false;      // an integer that a DOUBLE would round
  bool long_real_ = false;  // a DOUBLE that its text rounds
};

// SQLite knows only how a column of the cluster is stored.
void keep_details(const meta::Catalog& catalog, Column* column) {
  const meta::Table* t = catalog.table(column->table);
  if (t == nullptr || t->column(column->origin) < 0) return;
  const meta::Column& origin = t->columns[static_cast<std::size_t>(t->column(column->origin))];
  const bool is_largest = is_long(origin.type) && origin.size_limit == 0 && origin.domain == meta::Domain::plain;
  if (has_details(origin) || is_largest) column->type = full_type({}, origin);
  if (is_largest && !has_details(origin)) column->type.insert(0, "long");  // also in a table with a character set
}

// SQLite declares the types of one branch of a UNION, a temporary table holds any value whatever its declared type,
// and a calculation may give more digits than its type has.
Failure choose_types(Session::State& s, Statement& query, bool united, std::vector<Column>& columns) {
  std::map<std::size_t, Measure> measured;
  for (std::size_t i = 0; i < columns.size(); i++) {
    meta::Column c;
    const ValueType type = query.type(i);
    const bool declared = !columns[i].type.empty() && !parse_type(columns[i].type, &c);
    const bool alike = declared && (type.exact() ? type == type_of(c) : !type_of(c).exact());
    if (alike && !s.is_temporary(columns[i].table) && !united) {
      keep_details(*s.cluster->catalog(), &columns[i]);
      continue;
    }
    measured.try_emplace(i, type, alike ? std::optional(c) : std::nullopt);
  }
  int step = SQLITE_DONE;
  s.failure = {};
  while (!measured.empty() && (step = query.step()) == SQLITE_ROW) {
    const auto& cells = query.row();
    for (auto& [i, measure] : measured) measure.see(cells[i]);
  }
  for (const auto& [i, measure] : measured) {
    columns[i].type = measure.name(columns[i].type);
    if (measure.rounds(columns[i].type))
      return {Error::bad_definition, "no type holds all values of column '" + columns[i].name + "': write CAST"};
  }
  return step == SQLITE_DONE || s.failure ? s.failure : Failure{Error::bad_definition, sqlite3_errmsg(s.db)};
}

// The columns of the result that are the whole key of a table, or the first one.
std::vector<std::size_t> key_of(const meta::Catalog& catalog, const std::vector<Column>& columns) {
  for (const Column& of : columns) {
    const meta::Table* t = of.table.empty() ? nullptr : catalog.table(of.table);
    if (t == nullptr) continue;
    if (t->hidden_key() >= 0) return {};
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
  const std::size_t options = at;
  while (at < all.size() && !is(at, "AS")) at++;
  if (at < all.size()) create.options.assign(all[options].text.data(), all[at].text.data());
  if (!is(at, "AS") || at + 1 >= all.size()) return {};
  create.query = statement.substr(static_cast<std::size_t>(all[at + 1].text.data() - statement.data()));
  return create;
}

Result<std::string> definition_for(Session::State& s, const CreateAs& create) {
  std::string out = "CREATE TABLE " + create.table + " (";
  const auto first = words(create.definitions, 1);
  const bool constraints =
      !first.empty() && (first[0] == "PRIMARY" || first[0] == "UNIQUE" || first[0] == "CONSTRAINT");
  if (!first.empty() && !constraints) return out + create.definitions + ") " + create.options;
  Statement query(s);
  if (Failure f = query.prepare(create.query)) return f;
  if (!query.read_only() || query.columns().empty())
    return Failure{Error::bad_definition, "CREATE TABLE .. AS needs a query that only reads"};
  auto columns = columns_of(s.db, create.query);
  const auto may_unite = [&](const std::string& w) { return w == "UNION" || s.views.contains(lowered(unquoted(w))); };
  if (Failure f = choose_types(s, query, std::ranges::any_of(words(create.query), may_unite), columns)) return f;
  std::string constraint = create.definitions;
  if (!constraints) {
    for (const std::size_t k : key_of(*s.cluster->catalog(), columns)) {
      constraint += (constraint.empty() ? "PRIMARY KEY (" : ", ") + quoted(columns[k].name);
    }
    if (!constraint.empty()) constraint += ")";
  }
  for (const Token& t : tokens(constraint)) {  // a key has a length
    for (Column& c : columns) {
      const bool is_text = c.type == "TEXT" || c.type == "longtext";
      if (is_text && same_name(c.name, unquoted(std::string(t.text)))) c.type = "VARCHAR(255)";
    }
  }
  for (const Column& c : columns) out += (&c == &columns.front() ? "" : ", ") + quoted(c.name) + " " + c.type;
  return out + (constraint.empty() ? "" : ", ") + constraint + ") " + create.options;
}

Result<std::string> insert_for(Session::State& s, const CreateAs& create, const meta::Table& table) {
  Statement query(s);
  if (Failure f = query.prepare(create.query)) return f;
  std::set<int> named;
  std::string list, misplaced;
  int place = 0;
  for (const std::string& name : query.columns()) {
    const int column = table.column(name);
    if (column >= 0 && named.insert(column).second && column != place) misplaced = name;
    list += (place++ == 0 ? " (" : ", ") + quoted(name);
  }
  const bool by_names = named.size() == query.columns().size() && !named.empty();
  if (!by_names && !misplaced.empty()) {
    return Failure{Error::bad_definition,
                   "column '" + misplaced + "' has another place in the query; name all its columns as in the table"};
  }
  return "INSERT INTO main." + create.table + (by_names ? list + ") " : " ") + create.query;
}

}  // namespace ndb::sql
