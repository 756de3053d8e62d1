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
  lowest_ = o.step == wire::EpochStep::enter ? entered_.note_order(o, context_.catalog->view) : 0;
  context_.workers.tell_all({.kind = Directive::Kind::epoch_step,
                             .a = static_cast<std::uint64_t>(o.step),
                             .b = o.epoch,
                             .number = ++number_,
                             .time_ms = o.time_ms});
}

void EpochOrders::report_if_done(Epoch present) {
  if (!open_ || held_) return;
  const bool ready = context_.workers.every([&](const Status& s) { return s.epoch_done == number_; });
  // A joining node sits out instead.
  const Epoch lowest = context_.in_sync() ? std::max(context_.workers.filled_epoch(), lowest_) : 0;
  if (!ready && lowest <= order_.epoch) return;
  open_ = false;
  wire::EpochReport r;
  r.node = context_.options.node;
  r.incarnation = context_.incarnation;
  r.round = order_.round;
  r.now = present;
  r.filled = lowest;
  r.step = order_.step;
  r.is_visible = ready && context_.workers.every([](const Status& s) { return s.epoch_is_visible; });
  context_.plane.report(r);
}

void EpochOrders::apply() {
  if (context_.now < next_application_) return;
  next_application_ = limits::next_beat(context_.now);
  context_.plane.report(wire::EpochReport{context_.options.node, context_.incarnation});
}

Epoch EpochOrders::flushed() const {
  Epoch lowest = UINT64_MAX;
  for (const WorkerProxy& w : context_.workers) lowest = std::min(lowest, w.status.flushed);
  return lowest;
}

}  // namespace ndb::node
