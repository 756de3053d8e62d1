// The period of precedence. When a fragment gets a new primary, or its rows get a second place, transactions have to
// take their locks there again. Until every claimant has done so, and for wire::kReplayPrecedence at most, the fragment
// admits no other lock: HeldMessages keeps those requests.
#pragma once
#include "txn/commit/clients.h"
#include "txn/locks/lock_history.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Precedence {
 public:
  Precedence(Context& context, Replicas& replicas, Clients& clients)
      : context_(context), replicas_(replicas), clients_(clients) {}

  void view_changed(const meta::Catalog& before);  // after Takeover has made the replicas of new fragments
  void review();                                   // a claimant has spoken or gone, or wake() is reached
  Time wake() const { return next_review_; }

 private:
  View view_of_new_primaries(const meta::Catalog& before) const;
  bool mark_moving_tables(const meta::Catalog& before);
  void begin_period(View view);
  void tell_claimants();

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  LockHistory history_{context_};
  View ended_view_ = 0, wanted_view_ = 0;  // the period is for the views in between
  Time period_ends_ = 0, history_began_ = 0;
  Time next_review_ = kNever;
  bool are_all_done_ = true;  // of the claimants that it knows
};

}  // namespace ndb::txn
