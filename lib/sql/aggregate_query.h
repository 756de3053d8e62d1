// Finds the SELECTs of a statement whose aggregates the data nodes can compute, and rewrites them.
//
// The data nodes evaluate WHERE, and group by the columns that GROUP BY and count(DISTINCT ..) read. The SELECT then
// reads their groups (group_table.h) instead of the table, and aggregates once more:
//
//   SELECT day / 7, count(*), max(amount) FROM orders WHERE shop = 5 GROUP BY day / 7 HAVING count(*) > 9
//   SELECT day / 7, ifnull(sum(n0), 0), max(v1) FROM groups AS orders GROUP BY day / 7 HAVING ifnull(sum(n0), 0) > 9
//
// So SQLite evaluates all else itself: expressions, HAVING, ORDER BY, LIMIT, and the result of no rows. A SELECT stays
// as it is if the order of the rows could show in its result: it has a bare column, group_concat() or a sum of DOUBLEs.
#pragma once
#include "client/reads/aggregate.h"
#include "sql/where_filter.h"

namespace ndb::sql {

struct AggregateQuery {
  struct Edit {
    std::string_view old;  // in the statement
    std::string text;
  };
  // SQLite's sum() of integers fails if any subtotal overflows, and its avg() and total() round their subtotals.
  struct IntegerSum {
    std::size_t sum = 0;                                            // places among the aggregates
    std::optional<std::pair<std::size_t, std::size_t>> extremes{};  // none: the column's type is narrow enough
    double limit = 0;
  };

  client::Table table;
  client::AggregateOptions options;
  std::string groups;  // the name of their table
  std::vector<Edit> edits;
  std::vector<IntegerSum> integer_sums;
  bool regroups = false;  // a group of the result may consist of several of the data nodes

  // Whether no order of these rows would have brought a subtotal to its limit.
  bool sums_are_exact(const client::Aggregates& result) const;
};

// The columns of the table of groups, beside those of GROUP BY: the value of the n-th aggregate, and its count.
inline std::string value_column(std::size_t n) { return "ndb value " + std::to_string(n); }
inline std::string count_column(std::size_t n) { return "ndb count " + std::to_string(n); }

// Gives the cluster's table of this name if the data nodes may aggregate it, and otherwise a null table.
using AggregatedTables = std::function<client::Table(const std::string& name)>;
// REQUIRES: SQLite accepts the statement, and it is translated (translate.h).
std::vector<AggregateQuery> aggregate_queries(sqlite3* db, std::string_view statement, const AggregatedTables& tables);
std::string with_edits(std::string_view statement, std::vector<AggregateQuery::Edit> edits);

}  // namespace ndb::sql
