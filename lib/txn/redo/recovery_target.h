// Decides to which epoch a worker recovers. That is usually the durable one. But a log that holds later epochs of peer
// rounds (node/peer_rounds.h) may have the last copy of acknowledged commits. The worker then waits until the cluster
// has gone on without it, or until the leader has chosen the epoch of a restart.
#pragma once
#include "engine/recover.h"
#include "txn/context.h"

namespace ndb::txn {

class RecoveryTarget {
 public:
  explicit RecoveryTarget(Context& context) : context_(context) {}

  Epoch begin();  // returns the durable epoch
  void on_restart_target(Epoch epoch) { of_leader_ = epoch; }
  std::optional<Epoch> choose(const store::Recovery::Reach& log);  // nothing: it has to be asked again
  Epoch restored_by(const store::Recovery::Report& report) const;  // as Persistence::restored()

  std::optional<Epoch> chosen() const { return chosen_; }
  std::optional<Epoch> reach() const { return reach_; }  // as in wire::Heartbeat

 private:
  const meta::Group* young_group() const;
  bool cluster_has_gone_on() const;

  Context& context_;
  Epoch durable_ = 0;  // these two: when the recovery began
  View view_ = 0;
  std::optional<Epoch> of_leader_, chosen_, reach_;
};

}  // namespace ndb::txn
