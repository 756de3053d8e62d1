// Decides whether the data nodes can compute the aggregates of a SELECT, and what they are to be asked.
//
// They can for one table, a WHERE that is all filter (pushdown.h), GROUP BY of columns or of expressions over one
// column each (expressions.h), and COUNT, SUM, AVG, MIN and MAX. MariaDB reads the rows if their order could show in
// the result, as with a sum of DOUBLEs or a column outside GROUP BY, and if the cluster compares a column's values
// otherwise than MariaDB.
#pragma once
#include "server.h"

#include <sql_select.h>

#include "binding.h"
#include "client/reads/aggregate.h"

namespace ndb::mariadb {

struct GroupQuery {
  struct Sum {  // any aggregate function
    Item_sum* item;
    const Binding::BoundField* argument;  // null: it counts rows, or takes an expression
    std::size_t place;                    // among the aggregates of the options
    unsigned scale = 0;                   // of that expression
  };
  struct Key {  // of GROUP BY
    const Binding::BoundField* field;
    // An expression over that field. MariaDB computes it again from the group's least value, which has this place.
    Item* expression = nullptr;
    std::size_t place = 0;
  };
  JOIN* join = nullptr;
  ORDER* order = nullptr;  // of the result
  std::vector<Key> keys;
  std::vector<Sum> sums;
  std::size_t row_count = 0;                                   // its place among the aggregates
  std::vector<std::pair<std::size_t, std::int64_t>> earliest;  // minima of dates, each with the first real day
  client::AggregateOptions options;

  // Whether the result is MariaDB's. The cluster puts dates with a zero month or day before all others.
  bool accepts(const client::Aggregates& groups) const;
};

std::optional<GroupQuery> group_query(const Query& query, TABLE& table, const Binding& binding);

}  // namespace ndb::mariadb
