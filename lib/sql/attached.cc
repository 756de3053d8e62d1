#include "sql/attached.h"

#include "meta/declared.h"
#include "meta/names.h"
#include "sql/ddl/definition.h"

namespace ndb::sql {

namespace {

constexpr int kSchemasLeftToProgram = 2;

// The first column of each row.
std::set<std::string> first_values(sqlite3* db, const std::string& query) {
  std::set<std::string> values;
  const auto collect = [](void* all, int, char** row, char**) {
    static_cast<std::set<std::string>*>(all)->insert(row[0]);
    return 0;
  };
  sqlite3_exec(db, query.c_str(), collect, &values, nullptr);
  return values;
}

}  // namespace

// A schema of the program keeps its name.
std::set<std::string> AttachedDatabases::choose_schemas(const Session::State& s, const meta::Catalog& catalog) const {
  if (catalog.databases.empty()) return {};
  std::set<std::string> programs{"main", "temp"};
  for (const std::string& name : first_values(s.db, "SELECT name FROM pragma_database_list")) {
    if (!schemas_.contains(name)) programs.insert(lowered(name));
  }
  const int room =
      sqlite3_limit(s.db, SQLITE_LIMIT_ATTACHED, -1) - static_cast<int>(programs.size() - 2) - kSchemasLeftToProgram;
  std::set<std::string> chosen;
  const auto add = [&](const std::string& name) {
    const meta::Database* d = catalog.databases.find(name);
    if (d != nullptr && std::ssize(chosen) < room && !programs.contains(lowered(name))) chosen.insert(d->name);
  };
  add(s.database);
  for (const std::string& name : schemas_) add(name);
  for (const meta::Database& d : catalog.databases.all()) add(d.name);
  return chosen;
}

// The program may have detached a schema, and PRAGMA temp_store discards the temporary one.
void AttachedDatabases::notice_discarded(Session::State& s) {
  std::erase_if(schemas_, [&](const std::string& name) {
    const char* file = sqlite3_db_filename(s.db, name.c_str());
    return file == nullptr || *file != '\0';
  });
  std::map<std::string, std::set<std::string>> present;
  std::erase_if(aliases_, [&](const auto& alias) {
    const auto& [schema, table] = alias.first;
    if (!present.contains(schema)) {
      present[schema] = first_values(
          s.db, "SELECT name FROM " + quoted(schema) + ".sqlite_schema WHERE type = 'table' AND rootpage = 0");
    }
    return !present[schema].contains(table);
  });
}

// False: an open cursor has kept a table or a schema.
bool AttachedDatabases::keep_only(Session::State& s, const std::set<std::string>& schemas, const Aliases& wanted) {
  bool all = true;
  notice_discarded(s);
  std::erase_if(aliases_, [&](const auto& alias) {
    const auto& [place, table] = alias;
    const auto now = wanted.find(place);
    if (now != wanted.end() && same_declaration(*now->second, *table) && now->second->children == table->children)
      return false;
    const bool dropped = execute_own(s, "DROP TABLE " + quoted(place.first) + "." + quoted(place.second));
    if (dropped) s.declared.erase(alias_key(place.first, place.second));
    all = all && dropped;
    return dropped;
  });
  std::erase_if(schemas_, [&](const std::string& name) {
    return !schemas.contains(name) && execute_own(s, "DETACH " + quoted(name));
  });
  return all;
}

void AttachedDatabases::follow(Session::State& s) {
  const auto catalog = s.cluster->catalog();
  const std::set<std::string> schemas = choose_schemas(s, *catalog);
  Aliases wanted;
  std::set<std::string> shadowed;
  for (const auto& [id, t] : catalog->tables) {
    if (t->owner != 0 || t->database.empty()) continue;
    const std::string own(own_name(*t));
    if (schemas.contains(t->database)) wanted[{t->database, own}] = t;
    const meta::Table* namesake = catalog->table(own);
    if (!same_name(t->database, s.database) || namesake == t.get()) continue;
    wanted[{"temp", own}] = t;
    if (namesake == nullptr || namesake->owner != 0) continue;
    shadowed.insert(namesake->name);
    if (namesake->database.empty())
      wanted[{"temp", meta::full_name(meta::kDefaultDatabase, namesake->name)}] = catalog->tables.at(namesake->id);
  }
  keep_only(s, schemas, wanted);
  if (std::exchange(s.shadowed, shadowed) != shadowed) s.synced = 0;
  s.outdated.insert(shadowed.begin(), shadowed.end());
  follow_catalog(s);
  for (const std::string& name : schemas) {
    if (!schemas_.contains(name) && execute_own(s, "ATTACH ':memory:' AS " + quoted(name))) schemas_.insert(name);
  }
  for (const auto& [place, table] : wanted) {
    if (aliases_.contains(place) || (place.first != "temp" && !schemas_.contains(place.first))) continue;
    if (execute_own(s, fmt::format("CREATE VIRTUAL TABLE {}.{} USING ndb({})", quoted(place.first),
                                   quoted(place.second), quoted(table->name))))
      aliases_[place] = table;
  }
}

Failure AttachedDatabases::forget(Session::State& s) {
  if (keep_only(s, {}, {})) return {};
  return {Error::illegal_change, fmt::format("cannot connect again: {}", sqlite3_errmsg(s.db))};
}

}  // namespace ndb::sql
