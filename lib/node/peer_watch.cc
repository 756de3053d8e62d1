#include "node/peer_watch.h"

namespace ndb::node {

void PeerWatch::heard(NodeId from) {
  peers_[from].heard = context_.now;
  peers_[from].said_alive = context_.now;
}

bool PeerWatch::hears(NodeId peer) const {
  const auto p = peers_.find(peer);
  return p != peers_.end() && p->second.said_alive != 0 && context_.now - p->second.said_alive < 2 * limits::kPeerAlive;
}

std::vector<NodeId> PeerWatch::silent_peers(bool leased) {
  const meta::Catalog& c = *context_.catalog;
  const meta::Group* group = context_.admitted() && context_.self() ? c.group(context_.self()->group) : nullptr;
  missed_ = 0;
  for (auto& [id, p] : peers_) {  // only members of groups say that they are alive, and only to each other
    const meta::Node* peer = c.node(id);
    if (group == nullptr || peer == nullptr || peer->group == kNoGroup) p.heard = context_.now;
  }
  if (group == nullptr) return {};
  const bool due = context_.now >= next_alive_;
  if (due) next_alive_ = context_.now + limits::kPeerAlive;
  std::vector<NodeId> silent;
  for (const auto& [id, node] : c.nodes) {
    if (id == context_.options.node || node.type != meta::NodeType::data || node.group == kNoGroup) continue;
    const env::LinkId link = context_.plane.peers().link_of(id);
    if (due && link != 0) context_.plane.send(link, wire::Type::alive, {});
    Peer& p = peers_[id];
    if (p.incarnation != node.incarnation) p = {node.incarnation, context_.now};
    const bool needed = node.state == meta::NodeState::in_sync && (context_.in_sync() || node.group == group->id);
    const bool says_alive = p.said_alive != 0 || node.group == group->id;
    if ((!leased && !p.reported) || !needed || (link != 0 && !says_alive)) p.heard = context_.now;
    p.reported = context_.now - p.heard > limits::kPeerPatience + 2 * c.longest_lease();
    if (p.reported && !(holds_fragments(c, group->id) && holds_fragments(c, node.group))) {
      p.reported = false;
      p.heard = context_.now;
    }
    if (context_.now - p.heard > limits::kPeerPatience) missed_ = id;
    if (p.reported) silent.push_back(id);
  }
  return silent;
}

}  // namespace ndb::node
