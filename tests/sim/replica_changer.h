// An operator who adds members to node groups, removes others and changes NoOfReplicas, whatever else goes on.
#pragma once
#include <optional>

#include "sim/cluster.h"

namespace ndb::simtest {

class ReplicaChanger {
 public:
  ReplicaChanger(sim::World& world, sim::Cluster& cluster);
  static bool drawn_for(std::uint64_t seed);  // half of the seeds; their clusters have a further spare node

  void begin() { later(); }
  void end() { stopped_ = true; }
  bool busy() const { return busy_; }
  std::uint64_t changes() const { return changes_; }

 private:
  void later();
  void give_order();
  std::optional<sim::Order> draw(const meta::Catalog& c);
  sim::Order new_goal(const meta::Catalog& c);

  sim::World& world_;
  sim::Cluster& cluster_;
  Prng prng_;
  std::uint64_t pause_ms_;
  std::uint64_t changes_ = 0;
  bool stopped_ = false, busy_ = false;
};

}  // namespace ndb::simtest
