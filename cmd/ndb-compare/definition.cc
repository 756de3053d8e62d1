#include "definition.h"

#include <algorithm>

#include "sides.h"

namespace ndb::compare {

std::string ObjectName::text() const {
  return own.empty() ? fmt::format("{} {}", kind, database) : fmt::format("{} {}.{}", kind, database, own);
}

std::string ObjectName::sql() const { return quote_name(database, own); }

bool Definition::has_snapshots() const {
  return same_name(engine, "innodb") || same_name(engine, "ndbcluster") || same_name(engine, "rocksdb");
}

bool Definition::is_disabled_by_replica() const { return std::ranges::count(lines, "status: SLAVESIDE_DISABLED") > 0; }

Lines Definition::lines_beside(const Definition& counterpart) const {
  Lines comparable = lines;
  // A replica forgets whether an event was enabled.
  if (is_disabled_by_replica() || counterpart.is_disabled_by_replica())
    std::erase_if(comparable, [](const std::string& line) { return line.starts_with("status: "); });
  for (const auto& [part, value] : exact_parts) {
    if (std::ranges::count(counterpart.exact_parts, part, &std::pair<std::string, std::string>::first) > 0)
      comparable.push_back(fmt::format("exact {}: {}", part, value));
  }
  return comparable;
}

std::optional<Definition> find_definition(const Definitions& definitions, const ObjectName& name) {
  const auto found = definitions.find(name);
  if (found == definitions.end()) return std::nullopt;
  return found->second;
}

}  // namespace ndb::compare
