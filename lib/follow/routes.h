// The way of the source's rows into the tables here.
//
// A table may have been rebuilt here before the source has heard of that. The source's rows then belong to an earlier
// version of it, and take the same steps as the rows that were here.
#pragma once
#include "follow/target.h"
#include "store/row_converter.h"

namespace ndb::follow {

class Definitions;
meta::Table columns_of(const meta::Table& t);  // and its primary key
meta::Table key_table(const meta::Table& t);   // of the primary key's columns alone; its rows have the same keys
Failure dropped_here(const Target& target, const std::string& table);

// A version of a table at its end, and the next one at its beginning. Their columns match by name.
using Step = std::pair<meta::Definition, meta::Definition>;

struct Way {
  const meta::Table* table = nullptr;  // null: the rows are not wanted
  meta::Definition layout{};           // as in Route
  std::vector<Step> entry{};           // from the layout to `version`, if they differ
  TableId version = 0;                 // that the rows belong to
  std::vector<Step> steps{};           // all that are known, the oldest first
  bool misses_copy = false;            // ALTER TABLE has replaced the table here by a copy that lacks the rows
};

struct Route {
  // How the owner of the applier has to encode the rows. Its columns have the source's names, and defaults otherwise.
  std::shared_ptr<const meta::Table> layout;
  feed::Event source{};
  bool side = false;
  std::vector<Step> steps{};
  TableId version = 0;  // that they lead to
  std::map<std::pair<std::size_t, std::size_t>, std::pair<store::RowConverter, store::RowConverter>> converters{};

  // As of aim():
  Version aimed = 0;
  std::shared_ptr<const meta::Table> table{};  // null: the rows are not wanted
  store::RowShape shape{};
  bool misses_copy = false;
};

struct Row {
  std::shared_ptr<Route> route;  // null: it does not fit the table
  std::string key{}, image{};    // without an image, the row is deleted
  std::string shown{};           // its key, for the log of conflicts
  std::uint64_t time_ms = 0;
  std::size_t steps = 0;  // of its route, that it has taken
  bool lost = false;
};

// By the name of a table in the source. Null: its rows are not wanted. REQUIRES: no event is pending.
Result<std::shared_ptr<Route>> find_route(const Target& target, const Definitions& definitions, std::string_view table);
Failure aim(Target& target, const Definitions& definitions, Row* row);  // at the table of the target's catalog

}  // namespace ndb::follow
