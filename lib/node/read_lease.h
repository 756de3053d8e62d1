// The time until which no write can commit in this node's group without this node, so that its rows are current
// (docs/decisions/0075-read-leases.md). A port that refuses connections ends the leader's ordinary lease early, and a
// firewall can make the port of a live node do that. The read lease is never cut short. There are two ways to renew it:
//
//  * The leader answers a heartbeat. It proposes no verdict on this node until the read lease has ended.
//  * All other members of the group answer a request. None of them applies a verdict on this node until then, and every
//    write in the group needs one of them. They are asked only while the leader is late.
#pragma once
#include <map>
#include <vector>

#include "node/context.h"
#include "wire/read_lease.h"

namespace ndb::node {

class ReadLease {
 public:
  explicit ReadLease(const Context& context) : context_(context) {}

  // The leader with this number has answered the heartbeat of the time `sent` with a lease of this length.
  void on_leader_answer(std::uint64_t leader_number, Time sent, Time lease);
  // Call it with each heartbeat. `serve_until`: the end of the ordinary lease.
  void ask_peers(Time serve_until) const;
  void on_request(NodeId from, Bytes body) const;
  void on_grant(NodeId from, Bytes body);

  // By the node's present catalog. It moves back when a node joins the group.
  [[nodiscard]] Time end() const;

 private:
  struct Grant {
    std::uint32_t incarnation = 0;
    Time until = 0;
  };

  [[nodiscard]] bool is_needed() const { return context_.catalog->feature_level >= wire::kLevelWithReadLeases; }
  [[nodiscard]] bool can_rely_on_peers() const;
  [[nodiscard]] std::vector<const meta::Node*> peers() const;  // REQUIRES: can_rely_on_peers()
  [[nodiscard]] Time granted_by(const meta::Node& peer) const;

  const Context& context_;
  Time by_leader_ = 0;
  std::map<NodeId, Grant> by_peers_;
};

}  // namespace ndb::node
