// Curves over time, one below the other on the same time axis.
#pragma once
#include <string>
#include <vector>

namespace ndb::view {

struct Chart {
  enum class Unit { per_second, microseconds, rows };
  struct Series {
    std::string name;  // written at the end of its curve
    std::vector<double> values;
  };
  std::string title;
  Unit unit = Unit::per_second;
  std::vector<Series> series;  // one or two
};

// A period with a name, such as a phase.
struct Band {
  std::string name;
  double begin_s = 0, end_s = 0;
};

// For Html::charts(), which leaves room for the labels on both sides.
// `times_s`: of each value, ascending. `ago`: the axis counts back from its end.
std::string charts_svg(const std::vector<double>& times_s, const std::vector<Chart>& charts,
                       const std::vector<Band>& bands = {}, bool ago = false);

}  // namespace ndb::view
