// Gives the orders of drains (wire/drain.h) to this node's workers, and their reports to the proposers.
#pragma once
#include "node/context.h"

namespace ndb::node {

class DrainDesk {
 public:
  explicit DrainDesk(Context& context) : context_(context) {}

  void on_orders(NodeId proposer, const wire::DrainOrders& orders);
  bool is_idle() const { return orders_.empty() && told_.empty(); }
  void tell_workers();  // before they run, and after they have heard of a new catalog
  void report();        // after they have run

 private:
  struct Ordered {
    wire::DrainOrder order;
    NodeId proposer = 0;
    Time until = 0;
  };
  bool is_void(const Ordered& ordered) const;
  std::optional<wire::DrainReport> sum_of_workers(const wire::DrainOrder& order) const;

  Context& context_;
  std::map<std::uint64_t, Ordered> orders_;
  std::vector<wire::DrainOrder> told_;
  std::map<NodeId, std::vector<wire::DrainReport>> reported_;  // since the proposer's last orders
  std::vector<wire::DrainNote> noted_;                         // likewise
};

}  // namespace ndb::node
