// Translates MariaDB's expressions over one table into those of the data nodes (store/expression.h): arithmetic on
// integers and decimals, comparisons, LIKE, CASE and its relatives, and parts of dates.
#pragma once
#include "server.h"

#include <set>

#include "binding.h"

namespace ndb::mariadb {

struct Computed {
  std::string code;
  unsigned scale = 0;    // the result has so many digits behind its point
  bool is_time = false;  // it is a date, in microseconds
  std::set<std::uint16_t> columns{};
};

// Nothing: the data nodes cannot compute it exactly as MariaDB does.
std::optional<Computed> expression_for(Item* item, const Binding& binding);
std::optional<Computed> value_for_column(Item* item, const Binding::BoundField& target, const Binding& binding);

// Constants that a column is compared with, as the cluster has such values.
std::optional<std::string> text_constant(Item* constant, const Binding::BoundField& column,
                                         const CHARSET_INFO* collation);
std::optional<std::int64_t> time_constant(Item* constant);

// Whether the cluster compares the values as MariaDB does. Only `ordered` needs more than equality.
bool compares_alike(const Binding::BoundField& f, bool ordered);

}  // namespace ndb::mariadb
