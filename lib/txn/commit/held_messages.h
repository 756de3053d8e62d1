// Messages of transactions that wait here instead of being refused: at the gate of a drain, for a late lease, for
// replays, or until this worker has caught up with their coordinator. To its sender, that looks like a slow network.
#pragma once
#include <functional>
#include <list>

#include "txn/commit/drain_gate.h"

namespace ndb::txn {

class HeldMessages {
 public:
  using Deliver = std::function<void(const wire::Message& m, env::LinkId link, NodeId from)>;

  HeldMessages(Context& context, const Replicas& replicas, const Clients& clients, Participant& participant,
               DrainGate& gate, Deliver deliver)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        participant_(participant),
        gate_(gate),
        deliver_(std::move(deliver)) {}

  // True: it is delivered again later. `from` is 0 for a client, whose request must not be a whole transaction.
  bool keep(const wire::Message& m, env::LinkId link, NodeId from) {
    if (is_calm() && (static_cast<wire::Type>(m.type) != wire::Type::branch_execute || !is_early(m.body))) return false;
    return keep_if_needed(m, link, from);
  }
  bool is_calm() const { return held_.empty() && gate_.is_idle() && context_.has_read_lease(); }
  void client_down(env::LinkId link);
  void node_down(NodeId node);

  void resume();  // at wake()
  Time wake() const { return next_try_; }

 private:
  struct Held {
    wire::Message message;  // without its body
    std::string body;
    env::LinkId link = 0;
    NodeId from = 0;
    Time since = 0;
  };
  bool keep_if_needed(const wire::Message& m, env::LinkId link, NodeId from);
  void drop_aborted(const wire::Message& m, env::LinkId link, NodeId from);
  bool must_wait(const wire::Message& m, env::LinkId link, Time since);
  bool is_early(Bytes branch_execute) const;
  bool is_behind_replay(Bytes branch_execute) const;
  void drop_if(const std::function<bool(const Held&)>& is_void);

  Context& context_;
  const Replicas& replicas_;
  const Clients& clients_;
  Participant& participant_;
  DrainGate& gate_;
  const Deliver deliver_;
  std::list<Held> held_;
  std::size_t bytes_ = 0;
  bool is_delivering_ = false;
  Time next_try_ = kNever;
};

}  // namespace ndb::txn
