// Makes the links between this node's workers and those of other data nodes, and hands them to the workers (route.h).
// Both nodes need a thread for each worker.
//
//   lower node id                          higher node id
//      │ offer(token) ── nodes' link ────────▶ │
//      │ ◀── new link: hello(token, workers) ─ │   for each pair of workers, and again when a worker has given one up
//
// The token ties a link to one connection between the nodes, so both workers count the same messages.
//
// While the cluster is small enough, every pair of workers gets a link. Otherwise only those get one that hold replicas
// of the same fragments. Messages of a pair without a link pass through the nodes.
#pragma once
#include <map>
#include <vector>

#include "node/context.h"

namespace ndb::node {

class WorkerLinks {
 public:
  explicit WorkerLinks(const Context& context) : context_(context), tokens_(context.options.seed ^ 0x746f6b656eu) {}

  void on_event(const env::Event& event);                     // one that control::Peers has left
  bool on_message(env::LinkId link, const wire::Message& m);  // true: it is handled
  void on_peer_change(const control::Peers::Change& c);
  void catalog_changed() { next_ = 0; }
  void tick() {  // at the end of every step
    if (threads()) make_links();
  }

 private:
  struct Pair {                // of workers, at the node that dials
    std::uint64_t serial = 0;  // of its link, or of the attempt; 0 = it has none
    Time since = 0;
    Time next = 0;  // attempt
    Time pause = 0;
  };
  struct Peer {
    env::LinkId link = 0;
    std::uint8_t workers = 0;
    std::uint64_t token = 0;  // 0 = no offer yet
    std::vector<Pair> pairs;  // by our worker, then theirs; empty unless this node dials
    bool dialling = false;
  };

  bool threads() const { return context_.options.worker_links && !context_.workers.alone(); }
  std::size_t links_max() const;
  void make_links();
  void offer(Peer& peer);
  void dial(NodeId id, Peer& peer);
  void dialled(const env::Event& event);
  void ended(const WorkerLink& link);
  void on_offer(env::LinkId link, Bytes body);
  void on_hello(env::LinkId link, Bytes body);
  bool proves_to_be(env::LinkId link, NodeId node) const;

  const Context& context_;
  Prng tokens_;
  std::map<NodeId, Peer> peers_;               // data nodes with a link to this one
  std::map<std::uint64_t, WorkerLink> dials_;  // under way, by serial
  std::uint64_t serial_ = 0;
  Time next_ = 0;  // when there is something to do
};

}  // namespace ndb::node
