// The foreign keys that a replica has. InnoDB needs equal types on both sides, and changes no column of a key. So the
// log drops a key before one of its columns changes, and adds it again when the two sides agree.
#pragma once
#include "binlog/statement.h"
#include "meta/tables.h"

namespace ndb::binlog {

struct LoggedKey {
  std::string name, parent, clause;
  std::vector<meta::Column> columns;  // the child's, and then the parent's if it exists

  bool can_stay_as(const LoggedKey& other) const;
};

// `tables` are those of the same moment as the child.
std::vector<LoggedKey> logged_keys(const meta::Table& child, const meta::Tables& tables, Dialect& dialect);

}  // namespace ndb::binlog
