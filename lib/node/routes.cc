#include "node/routes.h"

#include <algorithm>

#include "base/probe.h"
#include "base/text.h"

namespace ndb::node {

// ---- nodes and links

void Routes::node_up(NodeId node, env::LinkId link) {
  node_down(node);
  peers_[node] = std::make_unique<Peer>();
  peers_[node]->node = node;
  peers_[node]->link = link;
}

void Routes::node_down(NodeId node) {
  const std::unique_ptr<Peer> peer = std::move(peers_[node]);
  if (peer == nullptr) return;
  std::erase_if(own_, [&](const auto& link) { return link.second->own().node == node; });
  for (const auto& route : peer->routes) {
    if (route != nullptr) route->give_up();
  }
  routed_.erase(peer->link);
}

Route& Routes::route_to(Peer& peer, WorkerId theirs) {
  if (theirs >= peer.routes.size()) peer.routes.resize(theirs + std::size_t{1});
  if (peer.routes[theirs] == nullptr) {
    peer.routes[theirs] = std::make_unique<Route>(context_, peer.relayed, WorkerLink{peer.node, worker_, theirs});
    routed_[peer.link] = &peer;
  }
  return *peer.routes[theirs];
}

void Routes::adopt(const WorkerLink& link) {
  NDB_CHECK(peers_[link.node] != nullptr);
  Peer& peer = *peers_[link.node];
  Route& route = route_to(peer, link.theirs);
  route.adopt(link.link, link.serial);
  own_[link.link] = &route;
  note(peer, route);
}

Route* Routes::route_on(env::LinkId link) const {
  const auto found = own_.find(link);
  return found != own_.end() && found->second->own().link == link ? found->second : nullptr;
}

NodeId Routes::node_of(env::LinkId link) const {
  const Route* route = route_on(link);
  return route != nullptr ? route->own().node : NodeId{0};
}

void Routes::close(env::LinkId link) {
  Route* route = route_on(link);
  if (route == nullptr) return;
  NDB_PROBE("route.link_breaks");
  route->give_up();
  note(*peers_[route->own().node], *route);
}

void Routes::link_down(env::LinkId link) {
  close(link);
  std::erase(context_.out->closes, link);  // it is closed already, and its number is free after this step
  own_.erase(link);
}

// After the route has acted: it may need the timer, and sort() has to find what it wrote for the nodes' link.
void Routes::note(Peer& peer, const Route& route) {
  if (next_look_ == kNever && route.busy()) next_look_ = context_.now + limits::kWorkerLinkLook;
  if (!peer.relayed.empty()) context_.out->link(peer.link);
}

void Routes::take_news(std::vector<WorkerLink>* ended, std::vector<NodeId>* confused) {
  *ended = std::exchange(context_.ended, {});
  *confused = std::exchange(context_.confused, {});
}

// ---- in

bool Routes::admits(const wire::Message& m, env::LinkId link, NodeId from) {
  const bool is_state = static_cast<wire::Type>(m.type) == wire::Type::worker_link_state;
  Peer* peer = peers_[from].get();
  if (peer == nullptr) return !is_state;  // from another worker of this node
  Route* route = m.from < peer->routes.size() ? peer->routes[m.from].get() : nullptr;
  bool admitted = false;
  if (link == peer->link) {
    if (route == nullptr && !is_state) return true;
    route = &route_to(*peer, m.from);
    admitted = route->admits_relayed(m);
  } else {
    if (route == nullptr || route->own().link != link) route = route_on(link);
    if (route == nullptr) return false;  // given up in the middle of this frame
    admitted = route->admits_direct(m);
  }
  note(*peer, *route);
  if (is_state) show_backlog(*peer);
  return admitted;
}

void Routes::set_backlog(env::LinkId link, std::size_t bytes) {
  context_.out->slot(link).unsent = bytes;
  if (const auto found = routed_.find(link); found != routed_.end()) {
    found->second->backlog = bytes;
    show_backlog(*found->second);
  }
}

void Routes::show_backlog(const Peer& peer) {
  std::size_t most = peer.backlog;
  for (const auto& route : peer.routes) {
    if (route != nullptr) most = std::max(most, route->unconfirmed());
  }
  context_.out->slot(peer.link).unsent = most;
}

// ---- out

void Routes::sort(std::size_t first_touched) {
  if (routed_.empty()) next_look_ = kNever;
  if (routed_.empty()) return;
  if (context_.now >= next_look_) look();
  const std::vector<env::LinkId>& touched = context_.out->touched();
  for (std::size_t i = first_touched, end = touched.size(); i < end; i++) {
    if (const auto found = routed_.find(touched[i]); found != routed_.end()) sort(*found->second);
  }
}

void Routes::sort(Peer& peer) {
  std::swap(unsorted_, context_.out->link(peer.link));
  Bytes rest = unsorted_.view();
  wire::Message m;
  bool damaged = false;
  while (wire::next_message(rest, &m, &damaged)) {
    const Bytes whole(m.body.data() - wire::kMessageHeaderBytes, wire::kMessageHeaderBytes + m.body.size());
    if (Route* route = m.to < peer.routes.size() ? peer.routes[m.to].get() : nullptr) {
      route->send(whole);
      note(peer, *route);
    } else {
      peer.relayed.raw(whole);
    }
  }
  NDB_CHECK(!damaged);
  // The link gets its buffer back, and the outbox disposes of it if it has grown large.
  unsorted_.clear();
  Writer& link = context_.out->link(peer.link);
  std::swap(unsorted_, link);
  if (!peer.relayed.empty()) std::swap(peer.relayed, link);
  show_backlog(peer);
}

void Routes::look() {
  next_look_ = kNever;
  for (const auto& [link, route] : own_) {
    const WorkerLink& own = route->own();
    if (!route->look()) {
      NDB_PROBE("route.link_hangs");
      context_.out->log(env::Severity::warning,
                        fmt::format("node {}: worker {} of node {} does not answer worker {}; using the link between "
                                    "the nodes instead",
                                    node_, own.theirs, own.node, worker_));
      route->give_up();
    }
    note(*peers_[own.node], *route);
  }
}

}  // namespace ndb::node
