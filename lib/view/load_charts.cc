#include "view/load_charts.h"

namespace ndb::view {

LoadCharts::LoadCharts(const std::vector<LoadSample>& samples) {
  const LoadSample* last = nullptr;
  for (const LoadSample& s : samples) {
    times.push_back(s.at_s);
    requests.series[0].values.push_back(static_cast<double>(s.reads_per_s));
    requests.series[1].values.push_back(static_cast<double>(s.writes_per_s));
    waits.series[0].values.push_back(static_cast<double>(s.read_p99_us));
    waits.series[1].values.push_back(static_cast<double>(s.transaction_p99_us));
    const double passed = last == nullptr ? 0 : s.at_s - last->at_s;
    const bool more = last != nullptr && passed > 0 && s.rows_moved > last->rows_moved;
    moved.series[0].values.push_back(more ? static_cast<double>(s.rows_moved - last->rows_moved) / passed : 0);
    last = &s;
  }
}

}  // namespace ndb::view
