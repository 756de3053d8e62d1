// Tables that programs of release 1.0.1 cannot read. Their clients get a catalog without them, and keep working with
// the others.
#pragma once
#include <set>

#include "meta/tables.h"

namespace ndb::meta {

bool is_recent(const Table& t);  // its definition, or one within it, uses something of feature level 9

// Those tables, and all that a client cannot use without them: their hidden tables, and the tables that foreign keys
// connect with them.
class RecentTables {
 public:
  explicit RecentTables(Tables tables);
  bool any() const { return tables_.any_recent(); }
  bool contains(TableId id) const;
  // Whether each table that the two have in common is recent in both, or in neither.
  bool agrees_with(const RecentTables& other) const;

 private:
  bool contains_itself(TableId id) const;
  void look_around(TableId first, std::set<TableId>* seen);

  Tables tables_;
  std::set<TableId> connected_;  // recent only through foreign keys, or through their hidden tables
};

}  // namespace ndb::meta
