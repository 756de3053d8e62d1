#include "binlog/statement.h"

#include <deque>
#include <map>

#include "base/text.h"
#include "meta/names.h"
#include "schema/mariadb_dialect.h"

namespace ndb::binlog {

std::string Name::seen_from(std::string_view default_database) const {
  if (database == default_database) return schema::quoted_name(object);
  return schema::quoted_name(database) + "." + schema::quoted_name(object);
}

// A name that another pair takes is freed first. Only a cycle gets invented names, since filters would judge by them.
Statement rename_statement(const std::vector<std::pair<Name, Name>>& pairs) {
  NDB_CHECK(!pairs.empty());
  const std::string& database = pairs.front().first.database;
  const auto clause = [&](const Name& from, const Name& to) {
    return from.seen_from(database) + " TO " + to.seen_from(database);
  };
  std::map<Name, Name> waiting(pairs.begin(), pairs.end()), sources;
  for (const auto& [from, to] : pairs) sources.emplace(to, from);
  std::deque<std::string> clauses;
  for (const auto& [first, last] : pairs) {
    if (!waiting.contains(first) || waiting.contains(last)) continue;
    for (auto next = sources.find(last); next != sources.end(); next = sources.find(next->second)) {
      clauses.push_back(clause(next->second, next->first));
      waiting.erase(next->second);
    }
  }
  for (const auto& [from, to] : pairs) {
    if (!waiting.contains(from)) continue;
    const Name aside{from.database, fmt::format("_ndb_rename_{}", clauses.size())};
    clauses.push_front(clause(from, aside));
    clauses.push_back(clause(aside, to));
  }
  return {database, fmt::format("RENAME TABLE {}", fmt::join(clauses, ", "))};
}

Statement create_default_database() {
  return {.database = std::string(meta::kDefaultDatabase),
          .text = "CREATE DATABASE IF NOT EXISTS " + schema::quoted_name(meta::kDefaultDatabase),
          .uses_database = false};
}

}  // namespace ndb::binlog
