// The part of a condition that data nodes can evaluate. MariaDB still tests every row that they return.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

struct PushedCondition {
  std::string filter;  // store/filter.h; every row that satisfies the condition passes it
  bool whole = false;  // ... and no other, unless an expression is undecided
  bool has_expressions = false;
};
PushedCondition filter_for(Item* condition, const Binding& binding);
std::string filter_for_estimate(Item* condition, const Binding& binding);                // while MariaDB plans a join
std::optional<client::RangeOptions> range_for(Item* condition, const Binding& binding);  // that has all its rows

}  // namespace ndb::mariadb
