// The foreign keys that a replica has. InnoDB needs equal types on both sides, and changes no column of a key. So the
// log drops a key before one of its columns changes, and adds it again when the two sides agree.
#pragma once
#include "server.h"

#include "meta/catalog.h"

namespace ndb::mariadb {

struct LoggedKey {
  std::string name, clause;
  std::vector<meta::Column> columns;  // the child's, and then the parent's if it exists

  bool can_stay_as(const LoggedKey& other) const;
};

// `tables` are those of the same moment as the child. `now` only tells how parents are spelt.
std::vector<LoggedKey> logged_keys(const meta::Table& child, const meta::Tables& tables, const meta::Catalog& now);

}  // namespace ndb::mariadb
