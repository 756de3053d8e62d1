// Tells the leader when all that the nodes wrote before a view is durable.
#pragma once
#include <optional>
#include <utility>

#include "control/leader.h"

namespace ndb::control {

class DurableBarrier {
 public:
  explicit DurableBarrier(View view = 0) : view_(view) {}

  void look(const meta::Catalog& c, const Leader& leader) {
    if (!durable_ && leader.barrier_reached(c, view_, false)) durable_ = c.durable_epoch;
    if (durable_ && std::exchange(*durable_, c.durable_epoch) != c.durable_epoch) epochs_++;
  }
  void note_idle_clock();  // EpochClock::is_idle(), with the catalog of the last look
  View view() const { return view_; }
  bool is_reached() const { return epochs_ >= kEpochsAwaited; }
  Epoch durable_wanted() const { return durable_ && !is_reached() ? *durable_ + 1 : 0; }  // 0 = none

 private:
  // The first may be under way. In the second the nodes report their epochs, and the third covers these.
  static constexpr int kEpochsAwaited = 3;

  View view_;
  std::optional<Epoch> durable_;  // at the last look; none until all nodes have the view
  int epochs_ = 0;                // that have become durable since then
};

}  // namespace ndb::control
