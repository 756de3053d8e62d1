// The way of the source's rows into the tables here.
//
// A table may have been rebuilt here before the source has heard of that. The source's rows then belong to an earlier
// version of it, and take the same steps as the rows that were here.
#pragma once
#include "follow/definitions.h"
#include "store/row_converter.h"

namespace ndb::follow {

meta::Table key_table(const meta::Table& t);  // of the primary key's columns alone; its rows have the same keys

struct Route {
  // How the owner of the applier has to encode the rows. Its columns have the source's names, and defaults otherwise.
  std::shared_ptr<const meta::Table> layout;
  TableId source = 0, version = 0;
  bool side = false;
  TableState foreign{};  // the layout, if it is no version of the table here

  // As of Routes::aim():
  Version aimed = 0;
  std::shared_ptr<const meta::Table> table{};  // null: the rows are not wanted
  store::RowShape shape{};
  std::vector<std::pair<TableState, TableState>> steps{};
  std::map<std::pair<std::size_t, std::size_t>, std::pair<store::RowConverter, store::RowConverter>> converters{};
};

struct Row {
  std::shared_ptr<Route> route;
  std::string key{}, image{};  // without an image, the row is deleted
  std::string shown{};         // its key, for the log of conflicts
  std::uint64_t time_ms = 0;
  std::size_t steps = 0;  // of its route, that it has taken
  bool lost = false;
};

class Routes {
 public:
  Routes(Target& target, Definitions& definitions) : target_(target), definitions_(definitions) {}

  // By the name of a table in the source. Null: its rows are not wanted. REQUIRES: no event is pending.
  Result<std::shared_ptr<Route>> find(std::string_view table);
  void forget() { routes_.clear(); }  // after events
  Failure aim(Row* row);              // at the table of the target's catalog

 private:
  Result<std::shared_ptr<Route>> make(const TableState& source, bool side);
  Failure aim(Route* route);

  Target& target_;
  Definitions& definitions_;
  std::map<std::string, std::shared_ptr<Route>, std::less<>> routes_;
};

}  // namespace ndb::follow
