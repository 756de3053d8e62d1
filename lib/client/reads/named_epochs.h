// Snapshots that a single data node names, without a round (txn/reads/named_snapshots.h). A client asks for one with
// its first read, which guesses the epoch: the last one that any node is known to have left.
//
// The nodes have to prepare for that, and cannot while commits are not durable. So a client whose snapshots follow each
// other closely first asks in the background, and relies on names only after it has got one.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "client/reads/keeper_link.h"

namespace ndb::client {

class NamedEpochs {
 public:
  NamedEpochs(Context& context, Links& links, Calls& calls, KeeperLink& keeper)
      : context_(context), links_(links), calls_(calls), keeper_(keeper) {}

  bool is_ready() const { return ready_until_ != 0 && context_.catalog->view == ready_in_; }
  void note_other_snapshot() { has_other_snapshot_ = true; }
  Epoch guess() const { return context_.epoch - 1; }  // REQUIRES: is_ready()

  struct Question {
    CallId call = 0;  // 0: none is under way
    NodeId node = 0;
    View view = 0;
    Epoch least = 0;
  };
  Question ask(NodeId node, View view, Time now);  // 0: any node
  bool answered(const Question& question) const { return calls_.answered(question.call); }
  std::optional<Epoch> take(Question& question, Time now);  // release() has to follow an epoch
  void cancel(Question& question);
  void release(Epoch epoch);

  bool busy() const { return probe_.call != 0 || lists_under_way_ != 0; }
  Time due() const;
  // Tells the nodes which epochs are in use. Returns those at which some have lasted.
  std::vector<NodeId> advance(Time now);

 private:
  struct Use {
    std::size_t snapshots = 0;
    NodeId node = 0;  // that keeps it; 0: the keeper has taken it over
    Time since = 0;
  };
  struct Namer {
    std::multiset<Epoch> asked;  // Question::least of those under way
    CallId list = 0;
    Time listed_at = 0, due = kNever;
    bool needs_list = false;  // soon
  };

  NodeId choose_node();
  void probe(Time now);
  void list(NodeId node, Namer& namer, Time now);
  void take_list_answer(NodeId node, Namer& namer);

  Context& context_;
  Links& links_;
  Calls& calls_;
  KeeperLink& keeper_;
  std::map<Epoch, Use> uses_;
  std::map<NodeId, Namer> namers_;
  std::vector<NodeId> with_lasting_uses_;
  std::size_t lists_under_way_ = 0;
  Time lists_due_ = kNever;
  bool has_lists_to_plan_ = false;

  Time ready_until_ = 0;  // 0: it is not
  View ready_in_ = 0;
  Question probe_;
  bool has_other_snapshot_ = false;
  Time is_frequent_until_ = 0, rests_until_ = 0;
  NodeId last_node_ = 0;
};

}  // namespace ndb::client
