// Decides whether the data nodes can compute the aggregates of a SELECT, and what they are to be asked.
//
// They can for one table, a WHERE that is all filter (pushdown.h), GROUP BY of columns, and COUNT, SUM, AVG, MIN
// and MAX of columns. MariaDB reads the rows if their order could show in the result, as with a sum of DOUBLEs or a
// column outside GROUP BY, and if the cluster compares a column's values otherwise than MariaDB.
#pragma once
#include "server.h"

#include <sql_select.h>

#include "binding.h"
#include "client/aggregate.h"

namespace ndb::mariadb {

struct GroupQuery {
  struct Sum {  // any aggregate function
    Item_sum* item;
    const Binding::BoundField* argument;  // null: it counts rows
    std::size_t place;                    // among the aggregates of the options
  };
  JOIN* join = nullptr;
  ORDER* order = nullptr;                        // of the result
  std::vector<const Binding::BoundField*> keys;  // of GROUP BY
  std::vector<Sum> sums;
  std::vector<std::pair<std::size_t, std::int64_t>> earliest;  // minima of dates, each with the first real day
  client::AggregateOptions options;

  // Whether the result is MariaDB's. The cluster puts dates with a zero month or day before all others.
  bool accepts(const client::Aggregates& groups) const;
};

std::optional<GroupQuery> group_query(const Query& query, TABLE& table, const Binding& binding);

}  // namespace ndb::mariadb
