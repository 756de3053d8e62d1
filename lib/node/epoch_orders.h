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

  // ---- while the node joins
  void apply();  // in every step in which it is filled, and wants to take part
  bool is_applicant() const { return context_.now < next_application_ + limits::kBeat; }
  Epoch flushed() const;  // as in meta::NodeInSync; 0 = its files lack the durable epoch

 private:
  const Context& context_;
  wire::EpochOrder order_;
  Time next_application_ = -limits::kBeat;
  bool open_ = false;
  bool held_ = false;         // not passed on yet
  std::uint64_t number_ = 0;  // of the order, for the workers
};

}  // namespace ndb::node
