// The node's part in closing epochs (control/epochs.h): it passes an order to its workers, and reports when all are
// done.
#pragma once
#include "node/context.h"
#include "node/entered_epochs.h"

namespace ndb::node {

class EpochOrders {
 public:
  EpochOrders(const Context& context, EnteredEpochs& entered) : context_(context), entered_(entered) {}
  bool is_open() const { return open_; }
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
  EnteredEpochs& entered_;
  wire::EpochOrder order_;
  Epoch lowest_ = 0;  // that its round may close
  Time next_application_ = -limits::kBeat;
  bool open_ = false;
  bool held_ = false;         // not passed on yet
  std::uint64_t number_ = 0;  // of the order, for the workers
};

}  // namespace ndb::node
