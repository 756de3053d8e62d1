// Counters for the busiest of any number of names, so that the metrics have a bounded number of series.
//
// A name keeps its series until one with twice its recent load needs the place. Traffic without a series counts under
// the empty name. So no counter falls while it exists, and the rates of all add up to that of the cluster.
#pragma once
#include <map>

#include "wire/activity.h"

namespace ndb::mgmt {

class BusiestSeries {
 public:
  using Name = std::pair<std::string, std::string>;  // a table, and a fragment or nothing
  struct Series {
    wire::Traffic total;
    std::uint64_t recent = 0;  // about the load of the last two seconds
  };

  explicit BusiestSeries(std::size_t most) : most_(most), all_{{{}, {}}} {}

  void add(const Name& name, const wire::Traffic& traffic) {
    Series& series = all_.contains(name) || makes_room(traffic.load()) ? all_[name] : all_[{}];
    series.total.add(traffic);
    series.recent += traffic.load();
  }
  void age() {  // once a second
    for (auto& [name, series] : all_) series.recent /= 2;
  }
  const std::map<Name, Series>& all() const { return all_; }

 private:
  bool makes_room(std::uint64_t load) {
    if (all_.size() <= most_) return true;
    const auto quietest = std::min_element(std::next(all_.begin()), all_.end(), [](const auto& a, const auto& b) {
      return a.second.recent < b.second.recent;
    });
    if (load <= 2 * (quietest->second.recent + 1)) return false;
    all_.erase(quietest);
    return true;
  }

  const std::size_t most_;
  std::map<Name, Series> all_;
};

}  // namespace ndb::mgmt
