// Ends epochs among the data nodes, without the leader and its log (docs/decisions/0071-peer-rounds.md). A node that
// waits for an epoch begins a round, and all tell each other how far they have come (peer_exchange.h):
//
//   node 1                                node 2
//     | closing e ------------------------->|  leaves e, and shows its streams
//     |<------------------- left, entered --|
//     | left, entered --------------------->|  e is *closed*: a snapshot
//     |  "complete e", fsync                |  "complete e", fsync
//     |<------------------------- flushed --|
//     |  e is *stored*: it answers
//
// Of two epochs that begin at once, all end the higher one. If only readers wait (txn/reads/closed_epochs.h), the round
// is over when the epoch is closed. Such a *closure* waits for no commit and no disk, and overtakes a round that does.
//
// Storing needs every node in sync, in the view of meta::Catalog::peer_view. Otherwise the commits wait for the leader.
// It also records the stored epochs now and then, for feeds, backups and checkpoints.
#pragma once
#include <functional>

#include "node/context.h"
#include "node/entered_epochs.h"
#include "node/peer_exchange.h"

namespace ndb::node {

class PeerRounds {
 public:
  // `enter` moves the node to that epoch, unless it is further.
  PeerRounds(const Context& context, EnteredEpochs& entered, std::function<void(Epoch)> enter)
      : context_(context), entered_(entered), enter_(std::move(enter)) {}

  void on_progress(NodeId from, Bytes body);
  void on_link_up(NodeId node);
  void on_catalog() { has_news_ = true; }
  void set_retired(bool is_retired) { is_retired_ = is_retired; }  // it stores no more
  bool is_busy() const;                                            // whether step() has anything to do
  bool step();  // true: it has told the workers something, so it should be called again when they have run

  Epoch wanted() const;      // by commits that wait here; 0 = none
  bool is_allowed() const;   // to store epochs
  Epoch wanted_of_leader();  // to become durable; 0 = none

 private:
  using Progress = wire::PeerProgress;

  bool takes_part() const { return context_.in_sync() && context_.self()->group != kNoGroup; }
  void begin_view();
  // ---- closing
  bool step_closure();
  wire::Closure closure_of_workers() const;
  bool may_ask_for_closure(Epoch wanted);
  // ---- storing
  bool step_storing();
  void take_report();
  bool may_begin_round() const;
  bool order_next_step();
  void order(wire::EpochStep step, std::uint64_t time_ms);

  const Context& context_;
  EnteredEpochs& entered_;
  const std::function<void(Epoch)> enter_;
  PeerExchange exchange_{context_};
  Progress own_;
  wire::Closure closed_;                 // of all nodes, as the workers have been told
  Time asks_at_ = kNever;                // for a closure that a round under way has not brought
  std::optional<wire::EpochStep> step_;  // that the workers are doing
  std::uint64_t number_ = 0;             // of that
  Epoch stored_ = 0;
  bool has_news_ = false, is_retired_ = false;
  // ---- as of the last wanted_of_leader()
  Epoch stored_seen_ = 0, durable_seen_ = 0;
  Time waits_since_ = 0, unrecorded_since_ = 0;
};

}  // namespace ndb::node
