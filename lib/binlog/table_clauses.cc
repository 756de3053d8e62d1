#include "binlog/table_clauses.h"

#include "base/text.h"
#include "binlog/sql_text.h"

namespace ndb::binlog {

// MariaDB chooses a hash by itself for a key that is too long.
TableClauses::Constraint TableClauses::Constraint::of(const std::string& item) {
  const std::string text = fmt::format("{}", fmt::join(split_unquoted(item, " USING HASH"), ""));
  const std::vector<std::string> words = split_unquoted(text, " ");
  if (words.at(0) == "PRIMARY") return {text, "DROP PRIMARY KEY"};
  if (words[0] == "PERIOD") return {text, "DROP PERIOD FOR " + words.at(2)};
  if (words[0] == "CONSTRAINT") return {text, "DROP CONSTRAINT " + words.at(1)};
  const std::string& name = words.at(words[0] == "KEY" ? 1 : 2);
  return {text, "DROP KEY " + name, name};
}

void TableClauses::list_partitions() {
  std::vector<std::string> halves = split_unquoted(partitioning, "\n(PARTITION ");
  if (halves.size() != 2) return;
  partition_function = halves[0];
  halves[1].pop_back();
  for (const std::string& text : split_unquoted(halves[1], ",\n PARTITION "))
    partitions.push_back({split_unquoted(text, " ").front(), "PARTITION " + text});
}

}  // namespace ndb::binlog
