// One drain, as its proposer steers it.
//
//            a user is left            its patience is over, or a user is slow
//   sealed ----------------> closed ------------------------------------------> open
//     |  ^-------------------'  ^------------------------------------------------'
//     |      no user is left            the slow users and the snapshots have ended
//     v
//   granted: no user is left behind the sealed gate
#pragma once
#include "meta/disruption.h"

namespace ndb::control {

class Drain {
 public:
  Drain(std::uint64_t id, meta::Disruption disruption, Time now);

  // `all`: the sum of the nodes' reports on the present round, once it is complete.
  void step(Time now, Time timeout, const std::optional<wire::DrainReport>& all);
  void finish(View view);  // the work has happened, or is void

  const wire::DrainOrder& order() const { return order_; }
  bool is_granted() const { return is_granted_; }
  Time began() const { return began_; }

 private:
  using Gate = wire::DrainOrder::Gate;
  void begin_round(Time now, Gate gate);
  void limit_age(Time now, Time limit);

  wire::DrainOrder order_;
  Time began_, closed_at_;
  Time patience_ = wire::kBriefTransaction;
  bool is_patient_;  // as in meta::Disruption
  bool is_granted_ = false;
};

}  // namespace ndb::control
