#include "node/epoch_orders.h"

namespace ndb::node {

bool EpochOrders::is_news(const wire::EpochOrder& o) const {
  const bool again = o.round == order_.round && o.step == order_.step && o.epoch == order_.epoch;
  return o.round >= order_.round && !(again && open_);
}

void EpochOrders::begin(const wire::EpochOrder& o) {
  order_ = o;
  open_ = true;
  held_ = true;
}

// A node that is behind may not know yet that it has to take over from a dead primary. It would vouch for an epoch
// whose last writes it has not logged.
void EpochOrders::pass_on() {
  const wire::EpochOrder& o = order_;
  if (!held_ || context_.catalog->view < o.view) return;
  held_ = false;
  context_.workers.tell_all({.kind = Directive::Kind::epoch_step,
                             .a = static_cast<std::uint64_t>(o.step),
                             .b = o.epoch,
                             .number = ++number_,
                             .time_ms = o.time_ms});
}

void EpochOrders::report_if_done(Epoch present) {
  if (!open_ || held_) return;
  const bool ready = context_.workers.every([&](const Status& s) { return s.epoch_done == number_; });
  if (!ready && context_.workers.filled_epoch() <= order_.epoch) return;
  open_ = false;
  wire::EpochReport r;
  r.node = context_.options.node;
  r.incarnation = context_.incarnation;
  r.round = order_.round;
  r.now = present;
  r.filled = context_.workers.filled_epoch();
  r.step = order_.step;
  context_.plane.report(r);
}

}  // namespace ndb::node
