#include "node/worker_links.h"

#include <algorithm>
#include <numeric>

#include "base/probe.h"
#include "base/text.h"

namespace ndb::node {

namespace {
constexpr std::uint64_t kDialTagKind = std::uint64_t{0xffff} << 48;
constexpr std::uint64_t kDialTag = std::uint64_t{0x574c} << 48;  // + serial
constexpr std::size_t kDialsAtOnce = 4;  // and one for each node: the node's thread does their TLS handshakes
// The pause before a pair gets its next link doubles while links are short-lived.
constexpr Time kRedialLeast = 100 * kMillisecond, kRedialMost = 30 * kSecond;
}  // namespace

std::size_t WorkerLinks::links_max() const {
  return std::min<std::size_t>(context_.out->links_max, limits::kLinksMax) / limits::kWorkerLinksOneIn;
}

bool WorkerLinks::proves_to_be(env::LinkId link, NodeId node) const {
  const Failure why = control::Peers::check_server(context_.out->identity(link).get(), node);
  if (!why) return true;
  context_.out->log(env::Severity::warning,
                    fmt::format("node {}: refusing a link between workers: {}", context_.options.node, why.sentence()));
  return false;
}

// ---- events

void WorkerLinks::on_peer_change(const control::Peers::Change& c) {
  using Kind = control::Peers::Change::Kind;
  if (!threads() || c.peer != wire::PeerKind::data) return;
  if (c.kind == Kind::down) {
    peers_.erase(c.node);
    std::erase_if(dials_, [&](const auto& dial) { return dial.second.node == c.node; });
    context_.workers.close_links_to(c.node);
  }
  if (c.kind == Kind::up) {
    const wire::Hello* hello = context_.plane.peers().hello_of(c.link);
    if (hello != nullptr && hello->workers > 1 && hello->workers <= limits::kWorkersMax)
      peers_[c.node] = {.link = c.link, .workers = hello->workers, .pairs = {}};
  }
  next_ = 0;
}

void WorkerLinks::on_event(const env::Event& event) {
  if (event.kind == env::EventKind::link_down) context_.workers.link_ended(event.link);
  const bool answer = event.kind == env::EventKind::link_up || event.kind == env::EventKind::no_link;
  if (answer && (event.tag & kDialTagKind) == kDialTag) dialled(event);
}

bool WorkerLinks::on_message(env::LinkId link, const wire::Message& m) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::worker_link_hello && threads() && context_.plane.peers().awaits_hello(link)) {
    on_hello(link, m.body);
    return true;
  }
  if (type == wire::Type::worker_link_offer && context_.plane.peers().known(link)) {
    on_offer(link, m.body);
    return true;
  }
  return false;
}

void WorkerLinks::make_links() {
  for (const WorkerLink& link : context_.workers.take_ended_links()) ended(link);
  if (context_.now >= next_) {
    next_ = kNever;
    if (!threads() || !context_.admitted()) return;
    for (auto& [id, peer] : peers_) {
      if (id > context_.options.node && peer.token == 0) offer(peer);
      if (!peer.pairs.empty() && !peer.dialling && dials_.size() < kDialsAtOnce) dial(id, peer);
    }
  }
  context_.out->wake_at(next_);
}

// ---- the node that accepts

void WorkerLinks::offer(Peer& peer) {
  peer.token = tokens_.next() | 1;
  wire::put_fixed(context_.out->link(peer.link), wire::Type::worker_link_offer, kControl, kControl,
                  wire::WorkerLinkOffer{peer.token});
}

void WorkerLinks::on_hello(env::LinkId link, Bytes body) {
  context_.plane.peers().forget(link);
  const auto hello =
      body.size() == sizeof(wire::WorkerLinkHello) ? load<wire::WorkerLinkHello>(body.data()) : wire::WorkerLinkHello{};
  const NodeId id = hello.node;
  const auto peer = peers_.find(id);
  const bool offered =
      id > context_.options.node && peer != peers_.end() && hello.token != 0 && hello.token == peer->second.token;
  if (offered && hello.serial != 0 && hello.from < peer->second.workers && hello.to < context_.workers.size() &&
      context_.workers.peer_links() < links_max() && proves_to_be(link, id)) {
    context_.workers.give_link({id, hello.to, hello.from, link, hello.serial});
  } else {
    context_.out->close(link);
  }
}

// ---- the node that dials

void WorkerLinks::on_offer(env::LinkId link, Bytes body) {
  const auto peer = peers_.find(context_.plane.peers().node_of(link));
  if (peer == peers_.end() || peer->second.link != link || peer->first > context_.options.node) return;
  if (body.size() != sizeof(wire::WorkerLinkOffer) || peer->second.token != 0) return;
  peer->second.token = load<wire::WorkerLinkOffer>(body.data()).token;
  peer->second.pairs.resize(context_.workers.size() * peer->second.workers);
  next_ = 0;
}

// Begins the next link to this node, if one is due.
void WorkerLinks::dial(NodeId id, Peer& peer) {
  const meta::Catalog& catalog = *context_.catalog;
  const meta::Node *self = context_.self(), *other = catalog.node(id);
  const bool addressed = other != nullptr && other->state != meta::NodeState::down &&
                         other->raft_id == context_.plane.peers().raft_of(peer.link);
  if (self == nullptr || !addressed) return;
  const auto others = static_cast<std::size_t>(std::ranges::count_if(catalog.nodes, [&](const auto& n) {
    return n.second.type == meta::NodeType::data && !n.second.disabled && n.first != context_.options.node;
  }));
  const bool all_pairs = peer.pairs.size() * others <= links_max() / 2;
  if (!all_pairs && (self->group == kNoGroup || self->group != other->group)) return;
  // By meta::Catalog::worker(), two workers share fragments if their numbers are congruent modulo this.
  const std::size_t modulus = all_pairs ? 1 : std::gcd(context_.workers.size(), std::size_t{peer.workers});
  for (std::size_t i = 0; i < peer.pairs.size(); i++) {
    const auto ours = static_cast<WorkerId>(i / peer.workers), theirs = static_cast<WorkerId>(i % peer.workers);
    Pair& pair = peer.pairs[i];
    if (pair.serial != 0 || ours % modulus != theirs % modulus) continue;
    if (context_.now < pair.next) {
      next_ = std::min(next_, pair.next);
      continue;
    }
    if (context_.workers.peer_links() >= links_max()) return;
    pair.serial = ++serial_;
    pair.since = context_.now;
    peer.dialling = true;
    dials_[pair.serial] = {id, ours, theirs, 0, pair.serial};
    return context_.out->connect(kDialTag | pair.serial, other->address, other->port);
  }
}

void WorkerLinks::dialled(const env::Event& event) {
  const bool up = event.kind == env::EventKind::link_up;
  const auto dial = dials_.extract(event.tag & ~kDialTagKind);
  if (dial.empty()) {  // the nodes' link has ended meanwhile
    if (up) context_.out->close(event.link);
    return;
  }
  WorkerLink link = dial.mapped();
  Peer& peer = peers_.at(link.node);
  peer.dialling = false;
  next_ = 0;
  if (!up || !proves_to_be(event.link, link.node)) {
    if (up) context_.out->close(event.link);
    return ended(link);
  }
  link.link = event.link;
  wire::put_fixed(context_.out->link(link.link), wire::Type::worker_link_hello, kControl, kControl,
                  wire::WorkerLinkHello{peer.token, link.serial, context_.options.node, link.ours, link.theirs});
  context_.workers.give_link(link);
}

void WorkerLinks::ended(const WorkerLink& link) {
  const auto peer = peers_.find(link.node);
  if (peer == peers_.end() || peer->second.pairs.empty() || link.theirs >= peer->second.workers) return;
  Pair& pair = peer->second.pairs[std::size_t{link.ours} * peer->second.workers + link.theirs];
  if (pair.serial != link.serial) return;
  NDB_PROBE("node.dials_worker_again");
  pair.serial = 0;
  const bool lasted = context_.now - pair.since > kRedialMost;
  pair.pause = lasted ? kRedialLeast : std::clamp(2 * pair.pause, kRedialLeast, kRedialMost);
  pair.next = context_.now + pair.pause;
  next_ = std::min(next_, pair.next);
}

}  // namespace ndb::node
