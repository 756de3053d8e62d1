#include "log_replica.h"

#include "base/text.h"

namespace ndb::simtest {

std::string LogReplica::apply(const LoggedGroup& group) {
  if (std::exchange(position_, group.sequence) >= group.sequence) return "a GTID out of order";
  if (!group.statement.empty()) return run(group.statement);
  for (const LoggedGroup::Row& row : group.rows) {
    if (row.table != "t" || row.column != column_) return fmt::format("a row of {} ({})", row.table, row.column);
    const auto old = rows_.extract(row.id);
    if (row.before != (old ? std::optional(old.mapped()) : std::nullopt))
      return fmt::format("a change of row {} from a state that it lacks", row.id);
    if (row.after) rows_[row.id] = *row.after;
  }
  return {};
}

// DROP and RENAME are unknown: they would cost it its own triggers.
std::string LogReplica::run(const std::string& statement) {
  if (statement.starts_with("CREATE DATABASE") || statement.find(" TABLE `partner`") != std::string::npos) return {};
  if (statement.starts_with("ALTER TABLE `t` COMMENT")) return {};
  const auto words = split_words(statement, " ,\n");
  const bool creates = statement.starts_with("CREATE TABLE `t`") && column_.empty();
  if (creates || statement.starts_with("ALTER TABLE `t` CHANGE COLUMN " + column_)) {
    column_ = words.at(6);
  } else if (statement == "TRUNCATE TABLE `t`") {
    rows_.clear();
  } else {
    return statement;
  }
  return {};
}

}  // namespace ndb::simtest
