// Which ordered indexes of a reorganisation's tables get an automatic directory, and which lose theirs. Pure.
//
// A directory spares a look-up the requests to the fragments without its rows, and costs a write for each change of
// the index. An index gets one if the savings are twice the costs, and loses it when they are less than the costs.
#pragma once
#include "mgmt/sizes.h"
#include "view/placement.h"

namespace ndb::mgmt {

struct PlannedDirectory {
  meta::DirectoryChange change;
  view::DirectoryForecast forecast;
  double gain = 0;  // in requests
};

struct DirectoryPlan {
  std::vector<PlannedDirectory> steps;  // the removals, and then the additions by their gain
  bool lacks_lookups = false;           // as in view::Forecast

  static DirectoryPlan make(const meta::Catalog& c, const std::vector<TableId>& tables,
                            const std::vector<GroupId>& drain, const Sizes& sizes);
};

}  // namespace ndb::mgmt
