// How the nodes of a peer round (peer_rounds.h) learn of each other's progress.
//
// Up to four nodes all tell each other. Among more, one is the *hub*: the others tell only that one, and it tells them
// what holds for all. Whoever begins a round for durable commits counts a *turn*, which makes the next node the hub.
// Every message is true whoever gets it, so nodes that disagree about the turn only lose time.
#pragma once
#include "node/context.h"
#include "wire/peer_progress.h"

namespace ndb::node {

class PeerExchange {
 public:
  using Progress = wire::PeerProgress;

  explicit PeerExchange(const Context& context) : context_(context) {}

  void begin_view();
  void hear(NodeId from, Bytes body);
  void on_link_up(NodeId node) { told_.at(node) = {}; }

  bool has_hub() const { return members_.size() > kNodesWithoutHub; }
  void take_turn();
  // The highest that any node has mentioned in this view.
  Epoch closing() const { return newest_.view == view_ ? newest_.closing : 0; }
  Epoch wanted() const { return newest_.view == view_ ? newest_.closure.wanted : 0; }

  Progress sum(const Progress& own) const;  // what holds for all nodes, as far as this one knows
  void tell(const Progress& own);           // those who need to know

 private:
  static constexpr std::size_t kNodesWithoutHub = 4;

  std::uint64_t turn() const { return newest_.view == view_ ? newest_.turn : 0; }
  NodeId hub() const { return members_[turn() % members_.size()]; }
  bool reports_to_hub() const { return has_hub() && hub() != context_.options.node; }
  void note_newest(const Progress& progress);
  void note_sum(const Progress& sum);
  Progress in_this_view(const Progress& progress) const { return progress.view == view_ ? progress : Progress{}; }
  bool is_news_to_peer(const Progress& progress, NodeId peer) const;
  bool is_news_to_hub(const Progress& own) const;
  void send(Progress progress, NodeId to);

  const Context& context_;
  View view_ = 0;
  std::vector<NodeId> members_;  // ascending, with this one
  // What has been heard may be of a later view.
  std::vector<Progress> heard_ = std::vector<Progress>(limits::kNodeIdMax + 1);  // of each node about itself
  Progress of_all_;                                                              // from hubs
  Progress newest_;
  std::vector<Progress> told_ = std::vector<Progress>(limits::kNodeIdMax + 1);  // by node
};

}  // namespace ndb::node
