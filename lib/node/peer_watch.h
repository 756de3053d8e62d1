// Finds the data nodes that this one cannot hear, although both may still reach the leader. Writes would wait for
// ever, so the heartbeats name them, and the leader gives one of the two up (control/cuts.h).
#pragma once
#include <map>
#include <vector>

#include "node/context.h"

namespace ndb::node {

class PeerWatch {
 public:
  explicit PeerWatch(const Context& context) : context_(context) {}

  void heard(NodeId from);        // wire::Type::alive
  bool hears(NodeId peer) const;  // lately; only a process that the cluster has admitted sends that message
  // Call it with each heartbeat. `leased`: the leader answers this node; otherwise silence proves nothing.
  std::vector<NodeId> silent_peers(bool leased);
  // As of that call: one that has been silent for a while, perhaps not long enough yet with long leases; 0 = none.
  NodeId missed() const { return missed_; }

 private:
  struct Peer {
    std::uint32_t incarnation = 0;
    Time heard = 0;
    Time said_alive = 0;    // until a node of another group has, its open link counts
    bool reported = false;  // which may cost this node its lease
  };

  const Context& context_;
  std::map<NodeId, Peer> peers_;
  Time next_alive_ = 0;
  NodeId missed_ = 0;
};

}  // namespace ndb::node
