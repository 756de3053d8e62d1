// The node's part in closing epochs (control/epochs.h).
#include <algorithm>

#include "node/node.h"

namespace ndb::node {

void Node::on_epoch(Epoch present) { raise_epoch(present); }

void Node::on_epoch_order(const wire::EpochOrder& o) {
  if (!in_sync() || o.round < epoch_order_.round) return;
  const bool again = o.round == epoch_order_.round && o.step == epoch_order_.step && o.epoch == epoch_order_.epoch;
  if (again && epoch_order_open_) return;
  epoch_order_ = o;
  epoch_order_open_ = true;
  if (o.epoch >= epoch_) raise_epoch(o.epoch + 1);
  workers_.tell_all({.kind = Directive::Kind::epoch_step,
                     .a = static_cast<std::uint64_t>(o.step),
                     .b = o.epoch,
                     .number = ++epoch_number_,
                     .time_ms = o.time_ms});
}

void Node::epoch_progress() {
  if (!epoch_order_open_) return;
  const bool ready = workers_.every([&](const Status& s) { return s.epoch_done == epoch_number_; });
  if (!ready && workers_.filled_epoch() <= epoch_order_.epoch) return;
  epoch_order_open_ = false;
  report_epoch();
}

void Node::report_epoch() {
  wire::EpochReport r;
  r.node = options_.node;
  r.incarnation = incarnation_;
  r.round = epoch_order_.round;
  r.now = epoch_;
  r.filled = workers_.filled_epoch();
  r.step = epoch_order_.step;
  plane_.report(r);
}

}  // namespace ndb::node
