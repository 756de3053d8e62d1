// Finds the rows that violate CHECK constraints or foreign keys, after writes that nobody has tested.
//
// It scans each table that has such a rule once, and reads the parents in batches. Others may write meanwhile: a row
// that seems to lack its parent is read again under a lock before it counts.
#pragma once
#include <string>
#include <vector>

#include "client/cluster.h"
#include "client/constraints/table_rules.h"

namespace ndb::client {

struct Violations {
  std::uint64_t count = 0;     // of pairs of a row and a foreign key, and of rows that fail a check
  std::vector<Failure> first;  // each names its table, row and rule
};

// Tests all rules of these tables, and the foreign keys of other tables that refer to them. `named`: at least 1.
Result<Violations> find_violations(Cluster& cluster, const std::vector<std::string>& tables, std::size_t named);
// Tests these rules, which the table need not have in the catalog.
Result<Violations> find_violations(Cluster& cluster, const TableRules& rules, std::size_t named);

}  // namespace ndb::client
