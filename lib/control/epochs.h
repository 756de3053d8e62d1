// The epoch clock: runs beside the leader of the metadata log and makes one epoch after another durable.
//
// An epoch is a cut through the cluster's decisions: every message carries its sender's epoch, a receiver moves forward
// to it (Lamport, Time, Clocks, and the Ordering of Events, 1978), and a decision is stamped with the epoch of the node
// that makes it, so a transaction that read another's write is never in an earlier epoch. Closing epoch e:
//
//   leader                          every node in sync
//     | enter e+1 ------------------->|  decides nothing in e any more; its decisions up to e are shown by all
//     participants
//     |<---------------- entered -----|
//     | show ------------------------>|  what its streams hold now is shown by all replicas (and so in their redo)
//     |<---------------- shown -------|
//     | flush ----------------------->|  fsync
//     |<---------------- flushed -----|
//     |== log entry "epoch e durable" ==
//
// After the loss of the whole cluster, it is restored at the last durable epoch, or at a later one that the data nodes
// have closed among themselves (I7, node/peer_rounds.h). A change among the nodes in sync restarts the round, and so
// does a change of a node group's members before the flush. A round costs three round trips and two fsyncs, one on
// every node at once and one of the log.
//
// A node shows its streams as soon as it has entered. The second trip is needed only if a participant may have heard
// of a decision of e later than that. Its coordinator knows, because the participant's answer has moved it beyond e.
//
// A joining node takes part once it is filled, so that its files hold the durable epoch before it is in sync.
#pragma once
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "control/leader.h"
#include "control/member.h"
#include "wire/messages.h"

namespace ndb::control {

class EpochClock {
 public:
  struct Order {
    NodeId node = 0;
    wire::EpochOrder order;
  };
  void on_report(const wire::EpochReport& r);
  void on_application(Time now, const wire::EpochReport& r);  // of a joining node; it has to be repeated
  // Until the next step: a client or checkpoint waits for this epoch, so it is closed at once.
  void want(Epoch e) { wanted_ = std::max(wanted_, e); }
  // A data node is in this epoch. Snapshots end epochs, so the nodes may be far ahead of the clock.
  void observe(Epoch e) { observed_ = std::max(observed_, e); }
  // Orders to be sent are left in `orders`. Requests its next call with wake_at().
  void step(Time now, Member& member, const Leader& leader, env::Outbox& out);
  bool is_idle(const meta::Catalog& c) const;         // the next epoch to become durable has not begun to close
  std::vector<Order> orders;                          // drained by the owner
  void configure(const config::Settings& settings) {  // before the first step, and after every change
    between_epochs_ = settings.between_epochs;
    between_durable_ = settings.between_durable_epochs;
  }
  // The current epoch, begun TimeBetweenEpochs after the one before. The owner puts it into its frames, which moves
  // every node forward.
  Epoch present() const { return present_; }

 private:
  struct Taker {
    std::uint32_t incarnation = 0;
    bool answered = false;
  };
  struct Applicant {
    std::uint32_t incarnation = 0;
    Time until = 0;
  };
  void advance(Time now, Member& member, env::Outbox& out);
  void begin(Time now, const meta::Catalog& c, Epoch epoch);
  bool must_begin_again(const meta::Catalog& c) const;
  void tick(Time now, const meta::Catalog& c, env::Outbox& out);
  void order(wire::EpochStep step);
  wire::EpochOrder present_order() const;
  bool all_answered() const;
  std::map<NodeId, Taker> takers_of(const meta::Catalog& c) const;

  Time between_epochs_ = 0, between_durable_ = 0;
  std::map<NodeId, Taker> takers_;
  std::map<NodeId, Applicant> applicants_;
  bool has_joiner_ = false;   // as in the orders of this round
  bool all_visible_ = false;  // by the reports of the step `enter` so far
  bool running_ = false;
  bool was_leading_ = false;
  bool first_round_ = false;
  std::uint64_t round_ = 0;
  View view_ = 0;  // in which it began
  Epoch epoch_ = 0;
  std::uint64_t time_ms_ = 0;  // when it ended
  Epoch highest_ = 0;          // of all epochs that nodes have reported
  Epoch again_ = 0;            // the round has to restart with this epoch
  wire::EpochStep step_ = wire::EpochStep::enter;
  Epoch wanted_ = 0;
  Epoch observed_ = 0;
  Epoch present_ = 0;
  Time next_epoch_ = 0;
  meta::RequestId request_;
  Time next_ = 0;
  Time repeat_ = 0;
};

}  // namespace ndb::control
