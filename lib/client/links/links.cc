#include "client/links/links.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "wire/certificates.h"
#include "wire/messages.h"

namespace ndb::client {

Peer* Links::peer(NodeId node, std::uint8_t worker_link) {
  if (node >= peers_.size() || peers_[node].node == 0) return nullptr;
  Peer& p = peers_[node];
  if (worker_link == 0) return &p;
  return worker_link <= p.workers.size() ? &p.workers[worker_link - 1u] : nullptr;
}

Peer* Links::peer_of_link(env::LinkId link) {
  if (link >= link_end_.size() || link_end_[link].node == 0) return nullptr;
  Peer* p = peer(link_end_[link].node, link_end_[link].worker_link);
  return p != nullptr && p->link == link && !p->closing ? p : nullptr;
}

// Of a connect() that is still the newest one of its peer.
Peer* Links::peer_of_tag(std::uint64_t tag) {
  Peer* p = peer(static_cast<NodeId>(tag & 0xffff), static_cast<std::uint8_t>(tag >> 48 & 0xff));
  return p != nullptr && p->state == Peer::State::connecting && p->connects == static_cast<std::uint32_t>(tag >> 16)
             ? p
             : nullptr;
}

// To a worker: by its own link when that is up, else by its node's.
[[gnu::flatten]] Peer* Links::up(const Route& r, Time now, env::Outbox& out) {
  if (Peer* worker = peer(r.node, static_cast<std::uint8_t>(r.worker + 1))) {
    if (worker->state == Peer::State::up && !worker->closing) return worker;
    const Peer& node = peers_[r.node];
    if (node.state == Peer::State::up && !node.closing && r.worker < node.worker_links) worker->wanted = true;
  }
  if (Peer* node = peer(r.node); node != nullptr && node->state == Peer::State::up && !node->closing) return node;
  return up(r.node, now, out);
}

[[gnu::noinline]] Peer* Links::up(NodeId node, Time now, env::Outbox& out) {
  if (node == 0 || !context_.catalog) return nullptr;
  if (node >= peers_.size() || peers_[node].node == 0) {
    const meta::Node* n = context_.catalog->node(node);
    if (n == nullptr || n->type != meta::NodeType::data || n->port == 0) return nullptr;
    if (node >= peers_.size()) peers_.resize(node + std::size_t{1});
    Peer& fresh = peers_[node];
    fresh.node = node;
    fresh.host = n->address;
    fresh.port = n->port;
    fresh.incarnation = n->incarnation;
  }
  Peer& p = peers_[node];
  if (p.state == Peer::State::up && !p.closing) return &p;
  p.wanted = true;
  if (p.state == Peer::State::idle)
    connect_peers(now, out);
  else if (now - p.since > limits::kClientPatience)
    context_.late = true;
  return nullptr;
}

Time Links::patience(const Route& r, Time now, env::Outbox& out) {
  const Time usual = context_.options.node_patience;
  if (usual == kNever) return kNever;
  if (r.lost) return usual / 5 * 2;
  const meta::Node* primary = context_.catalog->node(r.node);
  const meta::Group* group = primary == nullptr ? nullptr : context_.catalog->group(primary->group);
  const auto answers = [&](NodeId id) {
    return id != r.node && context_.catalog->node(id)->state == meta::NodeState::in_sync && up(id, now, out) != nullptr;
  };
  return group != nullptr && std::ranges::any_of(group->members, answers) ? context_.options.deadline : usual;
}

void Links::keep_table_locks(Time now, env::Outbox& out) {
  const meta::Catalog* c = context_.catalog.get();
  const auto is_own = [&](const auto& lock) { return lock.second.owner == context_.options.session; };
  if (c != nullptr && std::ranges::any_of(c->locks, is_own)) reach_all(now, out);
}

void Links::reach_all(Time now, env::Outbox& out) {
  NDB_CHECK(context_.catalog != nullptr);
  for (const auto& [id, node] : context_.catalog->nodes) {
    if (node.type == meta::NodeType::data && node.state == meta::NodeState::in_sync) up(id, now, out);
  }
}

std::size_t Links::serving_nodes() const {
  return static_cast<std::size_t>(std::ranges::count_if(peers_, [&](const Peer& p) {
    const meta::Node* node = p.state == Peer::State::up && !p.closing ? context_.catalog->node(p.node) : nullptr;
    return node != nullptr && node->state == meta::NodeState::in_sync;
  }));
}

void Links::connect_peers(Time now, env::Outbox& out) {
  for (Peer& p : peers_) {
    connect_peer(p, now, out);
    for (Peer& worker : p.workers) connect_peer(worker, now, out);
  }
}

void Links::connect_peer(Peer& p, Time now, env::Outbox& out) {
  if (p.state == Peer::State::greeting && now - p.since > limits::kConnectTimeout && !p.closing) {
    close(p, out);  // its port accepts connections, but no process answers
  }
  if (!p.wanted || p.state != Peer::State::idle) return;
  if (now < p.next_connect) {
    out.wake_at(p.next_connect);
    return;
  }
  const meta::Node* n = context_.catalog ? context_.catalog->node(p.node) : nullptr;
  if (n == nullptr || n->port == 0 || n->state == meta::NodeState::down) {
    p.wanted = false;  // the next request that needs it asks again
    return;
  }
  p.host = n->address;
  p.port = n->port;
  p.incarnation = n->incarnation;
  NDB_CHECK(p.link == 0);
  p.state = Peer::State::connecting;
  p.since = now;
  p.connects++;
  p.next_connect = now + limits::kConnectRetry;
  out.connect(std::uint64_t{p.worker_link} << 48 | std::uint64_t{p.connects} << 16 | p.node, p.host, p.port);
}

void Links::on_link_up(Time now, const env::Event& e, env::Outbox& out) {
  if (e.link >= link_end_.size()) link_end_.resize(e.link + 1);
  Peer* p = peer_of_tag(e.tag);
  if (p == nullptr) {
    out.close(e.link);
    return;
  }
  p->state = Peer::State::greeting;
  p->since = now;
  p->link = e.link;
  p->closing = false;
  p->silent = false;
  p->caught_up = 0;
  link_end_[e.link] = {p->node, p->worker_link};
  greet(out.link(e.link), p->worker_link);
}

void Links::greet(Writer& w, std::uint8_t worker_link) const {
  wire::Hello hello;
  hello.kind = wire::PeerKind::api;
  hello.node = context_.options.node;
  hello.session = context_.options.session;
  hello.incarnation = meta::kNewestLevel;
  hello.worker_links = worker_link;
  if (context_.catalog) {
    hello.cluster_id = context_.catalog->cluster_id;
    hello.cluster_name = context_.catalog->name;
    hello.view = context_.catalog->view;
  }
  auto at = wire::begin_message(w, wire::Type::hello, kControl, 0);
  wire::encode(w, hello);
  wire::end_message(w, at);
}

void Links::introduce(const Peer& p, env::Outbox& out) const {
  const wire::ClientName& name = context_.options.name;
  if (name.program.empty()) return;
  wire::write_record(out.link(p.link), wire::Introduction{name, out.certificate_expires_s, out.certificate_lifetime_s});
}

void Links::introduce_again(env::Outbox& out) {
  certificate_expires_s_ = out.certificate_expires_s;
  for (const Peer& p : peers_) {
    if (p.state == Peer::State::up && !p.closing) introduce(p, out);
  }
}

void Links::on_hello(Time now, Peer& p, Bytes body, env::Outbox& out) {
  Reader r(body);
  wire::Hello hello;
  if (!wire::decode(r, &hello) || hello.protocol != wire::kProtocolVersion || hello.node != p.node) {
    context_.trouble = fmt::format("a process other than node {} listens on {}:{}", p.node, p.host, p.port);
    close(p, out);
    context_.refresh();
    return;
  }
  p.state = Peer::State::up;
  p.lost = false;
  p.view = hello.view;
  p.incarnation = std::max(p.incarnation, hello.incarnation);  // the catalog may not know of its restart yet
  if (p.worker_link == 0) {
    introduce(p, out);
    p.worker_links = hello.worker_links;
    while (p.workers.size() < p.worker_links) {
      Peer& worker = p.workers.emplace_back();
      worker.node = p.node;
      worker.worker_link = static_cast<std::uint8_t>(p.workers.size());
    }
  }
  context_.saw_view(hello.view);
  context_.trouble.clear();
  context_.retry_all(now);  // requests that waited for this link
}

void Links::on_refused(Time now, Peer& p, Bytes body, env::Outbox& out) {
  Reader r(body);
  r.u16();
  context_.trouble = fmt::format("node {} refused the connection: {}", p.node, r.text());
  if (p.worker_link != 0) p.next_connect = now + limits::kRefusedRetry;
  close(p, out);
  context_.refresh();
}

const Peer* Links::on_link_down(env::LinkId link) {
  if (link >= link_end_.size() || link_end_[link].node == 0) return nullptr;
  Peer* p = peer(link_end_[link].node, link_end_[link].worker_link);
  link_end_[link] = {};
  if (p == nullptr || p->link != link) return nullptr;
  const bool was_up = p->state == Peer::State::up;
  NDB_CHECK(was_up || p->state == Peer::State::greeting);
  p->state = Peer::State::idle;
  p->link = 0;
  p->lost = !p->closing;
  p->closing = false;
  p->wanted = false;
  if (was_up) context_.counts.links_lost++;
  context_.refresh();
  return p;
}

const Peer* Links::on_no_link(std::uint64_t tag) {
  Peer* p = peer_of_tag(tag);
  if (p == nullptr) return nullptr;
  p->state = Peer::State::idle;
  p->wanted = false;
  p->lost = true;
  context_.trouble = fmt::format("node {} does not answer on {}:{}", p->node, p->host, p->port);
  context_.refresh();
  return p;
}

void Links::catalog_changed(Time now, env::Outbox& out) {
  auto leave_if_gone = [&](Peer& p) {
    p.lost = false;
    const meta::Node* n = context_.catalog->node(p.node);
    if (n != nullptr && p.link != 0 && n->incarnation < p.incarnation) return;
    const bool gone = n == nullptr || n->state == meta::NodeState::down || n->port != p.port || n->address != p.host ||
                      n->incarnation != p.incarnation;
    if (!gone) return;
    p.next_connect = now;
    if (p.link != 0 && !p.closing) {
      close(p, out);
    }
  };
  for (Peer& p : peers_) {
    if (p.node == 0) continue;
    leave_if_gone(p);
    for (Peer& worker : p.workers) leave_if_gone(worker);
  }
}

Peer* Links::next_responsive(NodeId after) {
  for (std::size_t i = 1; i <= peers_.size(); i++) {
    Peer& p = peers_[(after + i) % peers_.size()];
    if (p.node != 0 && p.state == Peer::State::up && !p.closing && !p.silent) return &p;
  }
  for (Peer& p : peers_) p.silent = false;
  return nullptr;
}

bool Links::any_lost() const {
  return std::any_of(peers_.begin(), peers_.end(), [](const Peer& p) { return p.lost; });
}

bool Links::misses(const meta::Group& group) {
  return std::ranges::none_of(group.members, [&](NodeId id) {
    const meta::Node* node = context_.catalog->node(id);
    const Peer* p = peer(id);
    return node != nullptr && node->state == meta::NodeState::in_sync && (p == nullptr || !p->lost);
  });
}

void Links::close(Peer& p, env::Outbox& out) {
  NDB_CHECK(p.link != 0);
  p.closing = true;
  out.close(p.link);
}

}  // namespace ndb::client
