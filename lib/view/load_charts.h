// The work of a cluster over time, as charts.
#pragma once
#include <vector>

#include "view/chart.h"
#include "view/page.h"

namespace ndb::view {

struct LoadCharts {
  explicit LoadCharts(const std::vector<LoadSample>& samples);

  std::vector<double> times;
  Chart moved{"Rows moved, a second", Chart::Unit::per_second, {{"moved", {}}}};
  Chart requests{
      "Rows read and written by clients, a second", Chart::Unit::per_second, {{"read", {}}, {"written", {}}}};
  Chart waits{"Service time, 99th percentile", Chart::Unit::microseconds, {{"reads", {}}, {"transactions", {}}}};
};

}  // namespace ndb::view
