// Closes epochs for durable commits among the data nodes, without the leader and its log
// (docs/decisions/0071-peer-rounds.md). The steps are those of control/epochs.h. A node whose commits wait begins, and
// all tell each other how far they have come:
//
//   node 1                                node 2
//     | closing e ------------------------->|  enters, and shows its streams
//     |<------------------------- entered --|
//     | entered --------------------------->|
//     |  "complete e", fsync                |  "complete e", fsync
//     |<------------------------- flushed --|
//     |  e is *stored*: it answers
//
// Of two epochs that begin at once, all close the higher one. With many nodes, the lowest one is a *hub*: the others
// tell only that one, and it tells them what holds for all.
//
// A round needs every node in sync, in the view of meta::Catalog::peer_view. Otherwise the commits wait for the leader.
// It also records the stored epochs now and then, for feeds, backups and checkpoints.
#pragma once
#include <functional>

#include "node/context.h"
#include "node/entered_epochs.h"
#include "wire/peer_progress.h"

namespace ndb::node {

class PeerRounds {
 public:
  // `enter` moves the node to that epoch, unless it is further.
  PeerRounds(const Context& context, EnteredEpochs& entered, std::function<void(Epoch)> enter)
      : context_(context), entered_(entered), enter_(std::move(enter)) {}

  void on_progress(NodeId from, Bytes body);
  void on_link_up(NodeId node);
  void on_catalog() { has_news_ = true; }
  void set_retired(bool is_retired) { is_retired_ = is_retired; }  // it takes part no more
  // Whether step() has anything to do.
  bool is_busy() const { return has_news_ || step_ || wanted() != 0; }
  bool step();  // true: it has told the workers something, so it should be called again when they have run

  Epoch wanted() const;  // by commits that wait here; 0 = none
  bool is_allowed() const;
  Epoch wanted_of_leader();  // to become durable; 0 = none

 private:
  using Progress = wire::PeerProgress;
  struct Peer {
    NodeId node = 0;
    Progress told{};
  };

  void begin_view();
  void take_report();
  Progress sum() const;
  Epoch next_epoch() const;
  bool order_next_step();
  void order(wire::EpochStep step, std::uint64_t time_ms);
  void tell_peers(const Progress& progress);

  const Context& context_;
  EnteredEpochs& entered_;
  const std::function<void(Epoch)> enter_;
  std::vector<Peer> peers_;  // with which it speaks in this view
  bool is_hub_ = false;
  std::vector<Progress> heard_ = std::vector<Progress>(limits::kNodeIdMax + 1);  // by node; also of a later view
  Progress own_;
  std::optional<wire::EpochStep> step_;  // that the workers are doing
  std::uint64_t number_ = 0;             // of that
  Epoch stored_ = 0;
  bool has_news_ = false, is_retired_ = false;
  // ---- as of the last wanted_of_leader()
  Epoch stored_seen_ = 0, durable_seen_ = 0;
  Time waits_since_ = 0, unrecorded_since_ = 0;
};

}  // namespace ndb::node
