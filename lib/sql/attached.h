// The cluster's databases in a program's own SQLite connection, whose statements nobody rewrites.
//
// Every table is there under its name in the catalog, "shop.orders". This class adds the names that users expect:
// shop.orders, in a schema that it attaches for each database, and `orders` for the current database. SQLite attaches
// only a few schemas, so the current database comes first.
#pragma once
#include <map>
#include <set>
#include <string>

#include "sql/state.h"

namespace ndb::sql {

class AttachedDatabases {
 public:
  // In the place of follow_catalog(). REQUIRES: embedded, outside of a transaction.
  void follow(Session::State& s);
  Failure forget(Session::State& s);  // before forget_tables()

 private:
  using Place = std::pair<std::string, std::string>;  // schema, table
  using Aliases = std::map<Place, meta::Tables::Pointer>;
  std::set<std::string> choose_schemas(const Session::State& s, const meta::Catalog& catalog) const;
  void notice_discarded(Session::State& s);
  bool keep_only(Session::State& s, const std::set<std::string>& schemas, const Aliases& wanted);

  std::set<std::string> schemas_;
  Aliases aliases_;
};

}  // namespace ndb::sql
