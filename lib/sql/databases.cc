#include "sql/databases.h"

#include <algorithm>

#include "info/tables.h"
#include "meta/names.h"
#include "sql/ddl/definition.h"
#include "sql/resolve.h"
#include "sql/state.h"
#include "sql/token_reader.h"

namespace ndb::sql {

namespace {

using Verb = DatabaseStatement::Verb;

bool take_database_word(TokenReader& w) { return w.take("DATABASE") || w.take("SCHEMA"); }

std::optional<Verb> take_database_verb(TokenReader& w, bool* full) {
  if (w.take("USE")) return Verb::use;
  if (w.take("SHOW")) {
    if (w.take("DATABASES") || w.take("SCHEMAS")) return Verb::show_databases;
    *full = w.take("FULL");
    if (w.take("TABLES")) return Verb::show_tables;
    return w.take("CREATE") && take_database_word(w) ? std::optional(Verb::show_create) : std::nullopt;
  }
  for (const auto& [word, verb] : {std::pair{"CREATE", Verb::create}, {"ALTER", Verb::alter}, {"DROP", Verb::drop}}) {
    if (w.take(word)) return take_database_word(w) ? std::optional(verb) : std::nullopt;
  }
  return {};
}

// A word, a quoted name or a string. TokenReader::name() would pass over "name.".
Result<std::string> take_single_name(TokenReader& w, const char* what) {
  const Token::Kind kind = w.peek().kind;
  if (kind == Token::Kind::word || kind == Token::Kind::name || kind == Token::Kind::string) return unquoted(w.item());
  return {Error::bad_definition, fmt::format("{} is missing", what)};
}

Failure read_database_options(TokenReader& w, DatabaseStatement* x) {
  DefinitionContext context;
  while (!w.at_end()) {
    w.take("DEFAULT");
    const auto taken = x->charset.take(w, context);
    if (!taken) return taken.failure();
    if (*taken) continue;
    const bool comment = w.take("COMMENT");
    if (!comment && !w.take("ENCRYPTION")) break;
    w.take("=");
    const auto value = take_single_name(w, "the value of an option");
    if (!value) return value.failure();
    if (comment) context.warn("the comment of a database is not kept");
    if (Failure f = comment ? Failure{} : check_encryption(*value)) return f;
  }
  x->warnings = std::move(context.warnings);
  return {};
}

void give_text_rows(Sink& sink, const std::vector<std::string>& columns,
                    const std::vector<std::vector<std::string>>& rows) {
  sink.columns(columns);
  for (const std::vector<std::string>& row : rows) {
    std::vector<Cell> cells(row.size());
    for (std::size_t i = 0; i < row.size(); i++) {
      cells[i].kind = Cell::Kind::text;
      cells[i].bytes = row[i];
    }
    sink.row(cells);
  }
  sink.done();
}

std::vector<std::string> names_to_show(const DatabaseStatement& x, const meta::Catalog& c,
                                       const std::string& database) {
  std::vector<std::string> names;
  if (x.verb == Verb::show_databases) {
    names.emplace_back(meta::kDefaultDatabase);
    names.emplace_back(meta::kInfoDatabase);
    for (const meta::Database& d : c.databases.all()) names.push_back(d.name);
    return names;
  }
  if (database == meta::kInfoDatabase) {
    for (const info::Table& t : info::tables()) names.emplace_back(t.name);
  }
  for (const auto& [id, t] : c.tables) {
    if (t->owner == 0 && t->database == database) names.emplace_back(own_name(*t));
    if (database.empty() && !x.name && !t->local_name.empty()) names.push_back(t->name);  // it is found by this one
  }
  return names;
}

void give_current_database(sqlite3_context* context, int, sqlite3_value**) {
  const auto& s = *static_cast<const Session::State*>(sqlite3_user_data(context));
  const bool gone = !s.database.empty() && (s.check_process() || !database_named(*s.cluster->catalog(), s.database));
  if (gone) return sqlite3_result_null(context);
  const std::string_view name = s.database.empty() ? meta::kDefaultDatabase : s.database;
  sqlite3_result_text(context, name.data(), static_cast<int>(name.size()), SQLITE_TRANSIENT);
}

}  // namespace

bool is_about_databases(const std::string& statement) {
  const std::string head = fmt::format("{}", fmt::join(words(statement, 3), " "));  // of a long statement, too
  TokenReader w(head);
  bool full = false;
  return take_database_verb(w, &full).has_value();
}

Result<DatabaseStatement> parse_database_statement(const std::string& statement) {
  TokenReader w(statement);
  DatabaseStatement x;
  x.verb = *take_database_verb(w, &x.full);
  if (x.verb == Verb::drop) x.if_needed = w.take({"IF", "EXISTS"});
  if (x.verb == Verb::create || x.verb == Verb::show_create) x.if_needed = w.take({"IF", "NOT", "EXISTS"});
  const bool option = w.is("DEFAULT") || w.is("CHARACTER") || w.is("CHARSET") || w.is("COLLATE");
  const bool named = x.verb == Verb::show_tables ? w.take("FROM") || w.take("IN")
                     : x.verb == Verb::alter     ? !option
                                                 : x.verb != Verb::show_databases;
  if (named) {
    const auto name = take_single_name(w, "the name of the database");
    if (!name) return name.failure();
    x.name = *name;
  }
  if ((x.verb == Verb::show_databases || x.verb == Verb::show_tables) && w.take("LIKE")) {
    const auto pattern = take_single_name(w, "the pattern");
    if (!pattern) return pattern.failure();
    x.like = *pattern;
  }
  if (x.verb == Verb::alter && w.at_end())
    return {Error::bad_definition, "ALTER DATABASE needs CHARACTER SET or COLLATE"};
  if (Failure f = x.verb == Verb::create || x.verb == Verb::alter ? read_database_options(w, &x) : Failure{}) return f;
  if (!w.at_end()) return {Error::bad_definition, "'" + w.rest() + "' has no meaning here"};
  return x;
}

Failure show_databases(const DatabaseStatement& x, const meta::Catalog& catalog, const std::string& current,
                       Sink& sink) {
  const bool of_default = x.verb == Verb::show_databases || (!x.name && current.empty());
  auto d = of_default ? meta::Database{} : database_named(catalog, x.name.value_or(current));
  if (!d) return d.failure();
  if (x.verb == Verb::show_create) {
    if (d->name.empty()) d->name = meta::kDefaultDatabase;
    give_text_rows(sink, {"Database", "Create Database"}, {{d->name, create_statement(*d)}});
    return {};
  }
  std::vector<std::string> columns{x.verb == Verb::show_tables ? "Table" : "Database"};
  if (x.full) columns.emplace_back("Table_type");
  std::vector<std::vector<std::string>> rows;
  for (const std::string& name : names_to_show(x, catalog, d->name)) {
    if (x.like && sqlite3_strlike(x.like->c_str(), name.c_str(), '\\') != 0) continue;
    rows.push_back({name});
    if (x.full) rows.back().emplace_back(d->name == meta::kInfoDatabase ? "VIEW" : "BASE TABLE");
  }
  std::ranges::sort(rows);
  give_text_rows(sink, columns, rows);
  return {};
}

std::string create_statement(const meta::Database& d) {
  std::string create = "CREATE DATABASE " + quoted(d.name);
  const meta::Collation collation = default_collation(d);
  if (collation == meta::Collation::none) return create;
  return fmt::format("{} DEFAULT CHARACTER SET {} COLLATE {}", create, name_of(charset_of(collation)),
                     name_of(collation));
}

void add_database_functions(Session::State& s) {
  for (const char* name : {"database", "schema"})
    sqlite3_create_function_v2(s.db, name, 0, SQLITE_UTF8, &s, give_current_database, nullptr, nullptr, nullptr);
}

}  // namespace ndb::sql
