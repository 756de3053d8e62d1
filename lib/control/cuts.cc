#include "control/cuts.h"

#include <algorithm>
#include <map>

namespace ndb::control {

namespace {

class Choice {
 public:
  explicit Choice(const std::vector<Hearing>& all) {
    for (const Hearing& h : all) group_[h.node] = h.group;
    for (const Hearing& h : all) {
      for (const NodeId other : h.awaited) {
        if (!group_.contains(other)) continue;
        apart_[h.node].insert(other);
        apart_[other].insert(h.node);
      }
    }
    for (const Hearing& h : all) order_.push_back(h.node);
    std::ranges::sort(order_, {}, [&](NodeId n) { return std::pair(apart_[n].size(), n); });
    for (const NodeId n : order_) members_[group_[n]].push_back(n);
  }

  std::set<NodeId> given_up() {
    const bool solved = keep_one_of_each(members_.begin());
    std::set<NodeId> rest;
    for (const NodeId n : order_) {
      const auto counts = [&](NodeId other) { return kept_.contains(other) && (solved || group_[other] == group_[n]); };
      (std::ranges::any_of(apart_[n], counts) ? rest : kept_).insert(n);
    }
    return rest;
  }

 private:
  using Members = std::map<GroupId, std::vector<NodeId>>;

  // Backtracks. False: it has kept nobody.
  bool keep_one_of_each(Members::const_iterator group) {
    if (group == members_.end()) return true;
    for (const NodeId n : group->second) {
      if (--tries_ < 0) break;
      if (std::ranges::any_of(apart_[n], [&](NodeId other) { return kept_.contains(other); })) continue;
      kept_.insert(n);
      if (keep_one_of_each(std::next(group))) return true;
      kept_.erase(n);
      if (apart_[n].empty()) break;  // it was in nobody's way, so another member does no better
    }
    return false;
  }

  std::map<NodeId, GroupId> group_;
  std::map<NodeId, std::set<NodeId>> apart_;
  std::vector<NodeId> order_;
  Members members_;
  std::set<NodeId> kept_;
  int tries_ = 2000;  // the search is exponential at worst
};

}  // namespace

std::set<NodeId> nodes_to_give_up(const std::vector<Hearing>& all) { return Choice(all).given_up(); }

}  // namespace ndb::control
