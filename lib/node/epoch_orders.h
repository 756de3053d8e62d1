// The node's part in closing epochs (control/epochs.h): it passes an order to its workers, and reports when all are
// done.
#pragma once
#include "node/context.h"

namespace ndb::node {

class EpochOrders {
 public:
  explicit EpochOrders(const Context& context) : context_(context) {}
  bool is_news(const wire::EpochOrder& o) const;
  void begin(const wire::EpochOrder& o);
  Epoch closing() const { return order_.epoch; }
  void pass_on();  // to the workers, once the node has reached the view of the order
  void report_if_done(Epoch present);

 private:
  const Context& context_;
  wire::EpochOrder order_;
  bool open_ = false;
  bool held_ = false;         // not passed on yet
  std::uint64_t number_ = 0;  // of the order, for the workers
};

}  // namespace ndb::node
