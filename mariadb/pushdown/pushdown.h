// The part of a condition that data nodes can evaluate. MariaDB still tests every row that they return.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

struct PushedCondition {
  std::string filter;  // store/filter.h; every row that satisfies the condition passes it
  bool whole = false;  // ... and no other
};
PushedCondition filter_for(Item* condition, const TABLE& form, const Binding& binding);

}  // namespace ndb::mariadb
