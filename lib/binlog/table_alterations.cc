#include "binlog/table_alterations.h"

#include <span>

#include "base/text.h"
#include "binlog/table_difference.h"

namespace ndb::binlog {
namespace {

using Partition = TableClauses::Partition;

std::string listed(std::span<const Partition> partitions, std::string Partition::*part) {
  std::string list;
  for (const Partition& partition : partitions) list += (list.empty() ? "" : ", ") + partition.*part;
  return list;
}

// This spares a replica the copy of its whole table. It cannot be told whether a range was dropped or merged into the
// next one, but the rows of a dropped one are deleted by now, so a merge is right for both.
bool change_some_partitions(const TableClauses& from, const TableClauses& to, std::vector<std::string>* clauses) {
  if (to.partitions.empty() || from.partition_function != to.partition_function) return false;
  std::span gone(from.partitions), fresh(to.partitions);
  while (!gone.empty() && !fresh.empty() && gone.front() == fresh.front()) {
    gone = gone.subspan(1);
    fresh = fresh.subspan(1);
  }
  if (gone.empty()) {
    if (!fresh.empty()) clauses->push_back(fmt::format("ADD PARTITION ({})", listed(fresh, &Partition::text)));
    return true;
  }
  if (fresh.empty() || gone.back() != fresh.back()) return false;
  while (std::min(gone.size(), fresh.size()) > 1 && gone[gone.size() - 2] == fresh[fresh.size() - 2]) {
    gone = gone.first(gone.size() - 1);
    fresh = fresh.first(fresh.size() - 1);
  }
  clauses->push_back(fmt::format("REORGANIZE PARTITION {} INTO ({})", listed(gone, &Partition::name),
                                 listed(fresh, &Partition::text)));
  return true;
}

}  // namespace

std::vector<std::string> alterations_between(const TableClauses& from, const TableClauses& to) {
  const TableDifference difference = TableDifference::between(from, to);
  std::vector<std::string> clauses, after_filling;
  for (const std::size_t n : difference.dropped_columns) clauses.push_back("DROP COLUMN " + from.columns[n].name);
  for (const TableDifference::Column& change : difference.columns) {
    const TableClauses::Column& column = to.columns[change.to];
    if (change.from) {
      clauses.push_back(fmt::format("CHANGE COLUMN {} {}{}", from.columns[*change.from].name, column.text,
                                    change.moves ? change.place : ""));
    } else if (column.filler.empty()) {
      clauses.push_back("ADD COLUMN " + column.text + change.place);
    } else {
      clauses.push_back("ADD COLUMN " + column.filler + change.place);
      after_filling.push_back("MODIFY COLUMN " + column.text);
    }
  }
  for (const std::size_t n : difference.dropped_constraints) clauses.push_back(from.constraints[n].drop);
  for (const std::size_t n : difference.new_constraints) clauses.push_back("ADD " + to.constraints[n].text);
  for (const std::size_t n : difference.toggled_indexes) {  // MariaDB would take DROP and ADD for no change
    const TableClauses::Constraint& now = to.constraints[n];
    clauses.push_back(
        fmt::format("ALTER INDEX {}{}{}", now.index, now.text.ends_with(kIgnored) ? "" : " NOT", kIgnored));
  }
  if (difference.has_new_options) clauses.push_back(to.options);
  if (clauses.empty() && change_some_partitions(from, to, &clauses)) return clauses;
  std::string first = fmt::format("{}", fmt::join(clauses, ", "));
  if (difference.has_new_partitioning) first += to.partitioning.empty() ? " REMOVE PARTITIONING" : to.partitioning;
  std::vector<std::string> all{first, fmt::format("{}", fmt::join(after_filling, ", "))};
  std::erase(all, "");
  return all;
}

}  // namespace ndb::binlog
