// The epochs that a node has begun to close, in the leader's rounds and in those of its peers.
//
// A node that has left may have flushed any of them. So the leader has to close a later one before peer rounds go on
// without that node, whose files then no longer reach the durable epoch, and cannot hold a restart back. Likewise, a
// joining node has to flush a later epoch than all peer rounds that it has missed.
#pragma once
#include <algorithm>

#include "wire/messages.h"

namespace ndb::node {

class EnteredEpochs {
 public:
  void note_peer_round(View view, Epoch epoch) {
    of_peers_ = std::max(of_peers_, epoch);
    note(view, epoch);
  }
  // Returns the lowest epoch that the round of this order may close. `present`: the node's view.
  Epoch note_order(const wire::EpochOrder& order, View present) {
    if (order.has_joiner) barred_ = present;
    note(order.view, order.epoch);
    return order.must_be_new ? std::max(earlier_, order.has_joiner ? of_peers_ : 0) + 1 : 0;
  }
  bool allows_peer_rounds(View view) const { return view != barred_; }

 private:
  void note(View view, Epoch epoch) {
    if (view > view_) earlier_ = highest_;
    if (view < view_) earlier_ = std::max(earlier_, epoch);
    view_ = std::max(view_, view);
    highest_ = std::max(highest_, epoch);
  }

  View view_ = 0;      // the latest one with a round
  Epoch highest_ = 0;  // of all rounds
  Epoch earlier_ = 0;  // of those in earlier views
  Epoch of_peers_ = 0;
  View barred_ = 0;
};

}  // namespace ndb::node
