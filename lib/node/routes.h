// The routes of one worker to the workers of other data nodes (route.h). The worker writes all messages for a node to
// that node's link. At the end of the step, sort() moves those that have a link of their own there.
//
// In each step: begin(), then the events, then sort(). Costs: two copies of each message that takes an own link.
#pragma once
#include <array>
#include <map>
#include <memory>
#include <vector>

#include "node/route.h"

namespace ndb::node {

class Routes {
 public:
  Routes(NodeId node, WorkerId worker) : node_(node), worker_(worker) {}
  Routes(const Routes&) = delete;
  Routes& operator=(const Routes&) = delete;

  void begin(Time now, env::Outbox& out) {
    context_.now = now;
    context_.out = &out;
  }
  void node_up(NodeId node, env::LinkId link);
  void node_down(NodeId node);         // closes the links to its workers
  void adopt(const WorkerLink& link);  // REQUIRES: its node is up
  void close(env::LinkId link);
  void link_down(env::LinkId link);
  NodeId node_of(env::LinkId link) const;  // at the other end of an own link; 0 = it is none, or was given up

  // Whether the worker is to act on this message from a data node, which came on either kind of link.
  bool admits(const wire::Message& m, env::LinkId link, NodeId from);
  // The unsent bytes of one of the node's links. To the worker, it looks as congested as the worst of its routes.
  void set_backlog(env::LinkId link, std::size_t bytes);

  void sort(std::size_t first_touched);  // the output on the touched links from this one on
  Time wake() const { return next_look_; }

  std::uint32_t direct() const { return context_.direct; }
  bool has_news() const { return !context_.ended.empty() || !context_.confused.empty(); }
  void take_news(std::vector<WorkerLink>* ended, std::vector<NodeId>* confused);  // see Route::Context

 private:
  struct Peer {
    NodeId node = 0;
    env::LinkId link = 0;
    std::size_t backlog = 0;
    Writer relayed;                              // by its routes, in this step
    std::vector<std::unique_ptr<Route>> routes;  // by its worker; null until one of the two has had a link
  };

  Route& route_to(Peer& peer, WorkerId theirs);
  Route* route_on(env::LinkId link) const;
  void note(Peer& peer, const Route& route);
  void sort(Peer& peer);
  void show_backlog(const Peer& peer);
  void look();

  const NodeId node_;
  const WorkerId worker_;
  Route::Context context_;
  std::array<std::unique_ptr<Peer>, limits::kNodeIdMax + 1> peers_;
  std::map<env::LinkId, Peer*> routed_;  // by the node's link: the peers that have routes
  std::map<env::LinkId, Route*> own_;    // until link_down, or the end of the route
  Time next_look_ = kNever;
  Writer unsorted_;
};

}  // namespace ndb::node
