#include "sql/resolve.h"

#include <algorithm>
#include <map>

#include "meta/names.h"
#include "sql/ddl/column_type.h"
#include "sql/ddl/definition.h"
#include "sql/table_references.h"

namespace ndb::sql {

namespace {

bool is_sqlites_table(const std::string& name) {
  const std::string lower_case = lowered(name);
  return lower_case.starts_with("sqlite_") || lower_case.starts_with("pragma_") || lower_case == "json_each" ||
         lower_case == "json_tree" || lower_case == "dbstat";
}

class NameResolver {
 public:
  NameResolver(const std::string& statement, const NameContext& context)
      : statement_(statement), context_(context), tokens_(tokens(statement)), found_(find_table_references(tokens_)) {}
  Result<ResolvedStatement> resolve();

 private:
  using Use = TableReference::Use;
  // A table as the columns of a query see it.
  struct Source {
    std::size_t scope;
    std::string database;  // as statements call it; empty: it is not the cluster's
    std::string sql_name;  // for SQLite
    const meta::Table* table;
  };
  struct Replacement {
    std::size_t last;
    std::string text;
  };

  bool is_pragma() const { return same_name(tokens_.front().text, "PRAGMA"); }
  bool is_local(const TableReference& r) const;
  Failure resolve_table(const TableReference& r);
  Result<std::string> name_in(const meta::Database& database, const TableReference& r);
  Failure resolve_column(const TableReference& r);
  Failure resolve_lone_index(const TableReference& index);
  void add_source(const TableReference& r, std::string database, const std::string& name, const meta::Table* table);
  std::string edited();

  const std::string& statement_;
  const NameContext& context_;
  const std::vector<Token> tokens_;
  const TableReferences found_;
  std::multimap<std::string, Source> sources_;       // by the name that columns use, in lower case
  std::map<std::size_t, Replacement> replacements_;  // by their first tokens
  std::optional<std::string> parents_home_;          // the database of the table that the statement defines
  bool nothing_to_do_ = false;
  ResolvedStatement resolved_;
};

Result<ResolvedStatement> NameResolver::resolve() {
  if (found_.too_deep)
    return {Error::bad_definition, fmt::format("parentheses are nested more than {} deep", TableReferences::kDepthMax)};
  for (const TableReference& r : found_.all) {
    if (Failure f = r.use == Use::column ? Failure{} : resolve_table(r)) return f;
  }
  for (const TableReference& r : found_.all) {
    if (Failure f = r.use == Use::column ? resolve_column(r) : Failure{}) return f;
  }
  if (Failure f = found_.lone_index ? resolve_lone_index(*found_.lone_index) : Failure{}) return f;
  if (!nothing_to_do_) resolved_.sql = edited();
  return std::move(resolved_);
}

bool NameResolver::is_local(const TableReference& r) const {
  if (r.use == Use::subquery) return true;
  if (r.database && same_name(*r.database, "temp"))
    return context_.catalog.databases.find("temp") == nullptr || context_.is_temporary(r.name);
  if (r.database || r.use == Use::new_name || r.use == Use::parent) return false;
  if (context_.database.empty() && context_.catalog.databases.empty()) return false;  // its name stays either way
  for (std::size_t scope = r.scope; r.use == Use::source; scope = found_.scopes[scope].outer) {
    const auto named = [&](const std::string& common) { return same_name(common, r.name); };
    if (std::ranges::any_of(found_.scopes[scope].common, named)) return true;
    if (scope == 0) break;
  }
  const bool sqlites = is_sqlites_table(r.name) && !context_.catalog.table(meta::full_name(context_.database, r.name));
  return sqlites || context_.is_temporary(r.name);
}

void NameResolver::add_source(const TableReference& r, std::string database, const std::string& name,
                              const meta::Table* table) {
  sources_.emplace(lowered(r.alias.empty() ? r.name : r.alias),
                   Source{r.scope, std::move(database), r.alias.empty() ? name : r.alias, table});
}

Failure NameResolver::resolve_table(const TableReference& r) {
  if (is_local(r)) return add_source(r, {}, r.name, nullptr), Failure{};
  const bool beside_child = r.use == Use::parent && parents_home_;
  const std::string written = r.database.value_or(beside_child ? *parents_home_ : std::string(context_.database));
  const bool defines = r.use == Use::subject || r.use == Use::new_name;
  if (defines && !parents_home_) parents_home_ = written;
  const auto database = written.empty() && !r.database ? meta::Database{} : database_named(context_.catalog, written);
  if (!database && r.use != Use::new_name && r.use != Use::parent && (r.database || found_.if_exists)) {
    resolved_.missed = true;
    nothing_to_do_ = found_.if_exists && found_.all.size() == 1;
    if (nothing_to_do_) return {};
    if (!found_.if_exists || context_.catalog.table(meta::full_name(written, r.name)) != nullptr)
      return {Error::no_such_table, "no such table: " + meta::full_name(written, r.name)};
    replacements_[r.first] = {r.last, quoted(meta::full_name(written, r.name))};
    return {};
  }
  if (!database) return database.failure();
  if (database->name == meta::kInfoDatabase && r.use != Use::source && !found_.describes && !is_pragma())
    return {Error::illegal_change, "the database ndbinfo can only be queried"};
  if (r.use == Use::new_name) resolved_.home = *database;
  const auto name = name_in(*database, r);
  if (!name) return name.failure();
  const meta::Table* table = context_.catalog.table(*name);
  const std::string home = table != nullptr ? table->database : database->name;
  add_source(r, home.empty() ? std::string(meta::kDefaultDatabase) : home, *name, table);
  if (database->name.empty() && !found_.describes) return {};  // main.t passes a temporary table of that name
  replacements_[r.first] = {r.last, quoted(*name)};
  if (found_.redundant) replacements_[found_.redundant->first] = {found_.redundant->second, {}};
  return {};
}

// The one name of a table for SQLite and for the catalog.
Result<std::string> NameResolver::name_in(const meta::Database& database, const TableReference& r) {
  // No table of the catalog is in meta::kInfoDatabase. Its tables are the virtual ones that have these names.
  std::string name = meta::full_name(database.name, r.name);
  if (database.name.empty() || database.name == meta::kInfoDatabase || r.use == Use::new_name) return name;
  const meta::Table* t = context_.catalog.table(name);
  resolved_.missed = resolved_.missed || t == nullptr;
  if (t == nullptr) return name;
  if (t->database == database.name) return t->name;
  nothing_to_do_ = found_.if_exists && found_.all.size() == 1;
  if (nothing_to_do_) return name;
  return {Error::no_such_table,
          fmt::format("no such table: {}; the table {} is not in database {}", name, quoted(t->name), database.name)};
}

Failure NameResolver::resolve_column(const TableReference& r) {
  std::vector<const Source*> named, nearest;
  for (auto [i, end] = sources_.equal_range(lowered(r.name)); i != end; ++i) {
    const Source& s = i->second;
    const bool in_database = !r.database || same_name(s.database, *r.database);
    if (in_database && (r.column == "*" || s.table == nullptr || s.table->column(r.column) >= 0)) named.push_back(&s);
  }
  for (std::size_t scope = r.scope; nearest.empty(); scope = found_.scopes[scope].outer) {
    std::ranges::copy_if(named, std::back_inserter(nearest), [&](const Source* s) { return s->scope == scope; });
    if (scope == 0) break;
  }
  // RETURNING, and the ORDER BY of a compound, name the table of an earlier query.
  if (nearest.empty() && !named.empty()) nearest = {named.front()};
  if (nearest.empty()) return {};
  const std::string& name = nearest.front()->sql_name;
  if (std::ranges::any_of(nearest, [&](const Source* s) { return !same_name(s->sql_name, name); }))
    return {Error::bad_definition, fmt::format("ambiguous column name: {}.{}", r.name, r.column)};
  const bool sqlite_knows = !r.database || (same_name(*r.database, meta::kDefaultDatabase) && r.column != "*");
  if (!sqlite_knows || !same_name(name, r.name)) replacements_[r.first] = {r.last, quoted(name)};
  return {};
}

// The parser would search all databases for the table.
Failure NameResolver::resolve_lone_index(const TableReference& index) {
  if (context_.catalog.databases.empty() && !index.database && context_.database.empty()) return {};
  const std::string written = index.database.value_or(std::string(context_.database));
  if (same_name(written, "temp") && context_.catalog.databases.find(written) == nullptr) return {};
  const auto database = written.empty() ? meta::Database{} : database_named(context_.catalog, written);
  if (!database) return database.failure();
  const auto named = [&](const auto& i) { return same_name(i.name, index.name); };
  std::vector<std::string> tables;
  for (const auto& [id, t] : context_.catalog.tables) {
    const bool here = t->database == database->name || (database->name.empty() && !t->local_name.empty());
    if (t->owner == 0 && here && (std::ranges::any_of(t->ordered, named) || std::ranges::any_of(t->unique, named)))
      tables.push_back(t->name);
  }
  if (tables.size() > 1) {
    return {Error::bad_definition,
            fmt::format("tables '{0}' and '{1}' have an index '{2}': write DROP INDEX {3} ON one of them", tables[0],
                        tables[1], index.name, quoted(index.name))};
  }
  nothing_to_do_ = resolved_.missed = tables.empty();
  if (tables.empty())
    return found_.if_exists ? Failure{} : Failure{Error::no_such_index, "no such index: " + index.name};
  replacements_[index.first] = {index.last, quoted(index.name) + " ON " + quoted(tables[0])};
  return {};
}

std::string NameResolver::edited() {
  std::string sql;
  const char* copied = statement_.data();
  for (const auto& [first, replacement] : replacements_) {
    const char *begin = tokens_[first].text.begin(), *end = tokens_[replacement.last].text.end();
    sql.append(copied, begin);
    const std::size_t place = sql.size();
    // Two quoted names in a row would be one.
    sql += (sql.ends_with('"') ? " " : "") + replacement.text + (*end == '"' ? " " : "");
    resolved_.edits.push_back({place, sql.size(), std::string(begin, end)});
    copied = end;
  }
  return sql.append(copied, statement_.data() + statement_.size());
}

}  // namespace

std::string ResolvedStatement::as_written(const std::string& piece) const {
  const std::size_t begin = edits.empty() ? std::string::npos : sql.find(piece), end = begin + piece.size();
  if (begin == std::string::npos) return piece;
  std::string written;
  std::size_t copied = begin;
  for (const Edit& e : edits) {
    if (e.begin < begin || e.end > end) continue;
    written.append(sql, copied, e.begin - copied).append(e.written);
    copied = e.end;
  }
  return written.append(sql, copied, end - copied);
}

std::vector<std::string> ResolvedStatement::as_written(std::vector<std::string> pieces) const {
  for (std::string& piece : pieces) piece = as_written(piece);
  return pieces;
}

Result<meta::Database> database_named(const meta::Catalog& catalog, std::string_view name) {
  if (same_name(name, meta::kDefaultDatabase)) return meta::Database{};
  if (same_name(name, meta::kInfoDatabase)) return meta::Database{std::string(meta::kInfoDatabase)};
  if (const meta::Database* d = catalog.databases.find(name)) return *d;
  return {Error::no_such_database, "no such database: " + std::string(name)};
}

Result<ResolvedStatement> resolve_names(const std::string& statement, const NameContext& context) {
  if (context.database.empty() && context.catalog.databases.empty() && statement.find('.') == std::string::npos &&
      words(statement, 1) != std::vector<std::string>{"SHOW"})
    return ResolvedStatement{statement};
  return NameResolver(statement, context).resolve();
}

}  // namespace ndb::sql
