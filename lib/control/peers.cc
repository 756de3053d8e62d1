#include "control/peers.h"

#include <algorithm>

#include "base/text.h"
#include "config/image.h"

namespace ndb::control {

namespace {

constexpr std::uint64_t kTagKind = std::uint64_t{0xffff} << 48;
constexpr std::uint64_t kTagServer = std::uint64_t{0x5045} << 48;  // + round << 16 + index
constexpr std::uint64_t kTagNode = std::uint64_t{0x5046} << 48;    // + node id
constexpr std::uint64_t kTagKnock = std::uint64_t{0x5047} << 48;   // + node id
constexpr std::size_t kMuteClosedAtOnce = 32;  // in a millisecond: each costs a step, and other events wait
constexpr Time kServerOverdue = 4 * limits::kMetaElection;
constexpr std::string_view kConnectRequest = "transporter connect\n\n";

const std::string kNoAddress;

}  // namespace

Peers::Peers(Self self) : self_(std::move(self)) {}

void Peers::update(std::shared_ptr<const meta::Catalog> catalog, std::vector<Server> servers) {
  if (servers != servers_) {
    servers_ = std::move(servers);
    ++servers_round_;
    server_ids_.assign(servers_.size(), 0);
    server_dials_.assign(servers_.size(), Dial{});
    for (auto& link : links_) {
      if (link) link->server = 0;
    }
  }
  update(std::move(catalog));
}

void Peers::update(std::shared_ptr<const meta::Catalog> catalog) {
  catalog_ = std::move(catalog);
  if (catalog_ && catalog_->cluster_id != 0) {
    self_.cluster_id = catalog_->cluster_id;
    self_.cluster_name = catalog_->name;
  }
  recheck_ = true;
  next_ = 0;
}

const meta::Catalog* Peers::newest_catalog() const {
  return stored_ && (!catalog_ || stored_->version > catalog_->version) ? stored_.get() : catalog_.get();
}

bool Peers::before_first_start() const {
  const meta::Catalog* c = newest_catalog();
  return c != nullptr && c->cluster_id != 0 && !c->started;
}

std::vector<Peers::Server> Peers::servers_of(const meta::StoredConfig& config) {
  std::vector<Server> servers;
  for (const meta::ConfigNode& n : config.nodes) {
    if (n.type != meta::NodeType::mgm || config::value_of(n, "NodeActive") == "0") continue;
    servers.push_back({n.id, n.host, static_cast<std::uint16_t>(config::to_number(config::value_of(n, "PortNumber")))});
  }
  return servers;
}

// Entries keep their places, since links and dials refer to them. One without a host is not dialled.
void Peers::follow_servers(const std::vector<Server>& configured) {
  for (Server& s : servers_) {
    const auto now = std::ranges::find(configured, s.node, &Server::node);
    if (s.node != 0) s = now == configured.end() ? Server{s.node, {}, 0} : *now;
  }
  for (const Server& c : configured) {
    bool listed = false;
    for (std::size_t i = 0; i < servers_.size(); i++) {
      const bool there = servers_[i].host == c.host && servers_[i].port == c.port;
      if (there && server_ids_[i] != c.node) server_ids_[i] = 0;  // it has taken the address of another
      listed = listed || there || servers_[i].node == c.node;
    }
    if (listed) continue;
    servers_.push_back(c);
    server_ids_.push_back(0);
    server_dials_.emplace_back();
  }
  next_ = 0;
}

bool Peers::is_named(const Server& configured) const {
  for (std::size_t i = 0; i < servers_.size(); i++) {
    if (servers_[i].node != 0 || servers_[i].port != configured.port) continue;
    if (servers_[i].host == configured.host || server_ids_[i] == configured.node) return true;
  }
  return false;
}

// --- events

bool Peers::on_event(Time now, const env::Event& event, env::Outbox& out) {
  bool ours = false;
  switch (event.kind) {
    case env::EventKind::link_up:
      ours = link_up(now, event, out);
      break;
    case env::EventKind::link_down:
      ours = link_down(now, event.link);
      break;
    case env::EventKind::no_link:
      ours = no_link(now, event);
      break;
    case env::EventKind::frame:
      if (Link* link = find(event.link)) link->heard = now;
      return false;
    default:
      return false;
  }
  if (ours) next_ = 0;
  return ours;
}

Peers::Link& Peers::make(Time now, env::LinkId id, std::string address, bool ours) {
  if (id >= links_.size()) links_.resize(id + 1);
  links_[id] = std::make_unique<Link>();
  Link& link = *links_[id];
  link.address = std::move(address);
  link.deadline = now + limits::kHelloTimeout;
  link.heard = now;
  link.ours = ours;
  (ours ? dialled_ : mute_).push_back(id);
  return link;
}

bool Peers::link_up(Time now, const env::Event& event, env::Outbox& out) {
  const std::uint64_t kind = event.tag & kTagKind;
  if (event.tag == 0) {
    if (event.text) return false;  // a text session, perhaps to be adopted
    make(now, event.link, std::string(event.data), false);
    return true;
  }
  if (kind != kTagServer && kind != kTagNode && kind != kTagKnock) return false;
  Link& link = make(now, event.link, std::string(event.data), true);
  Dial* dial = dial_of_tag(event.tag);
  if (dial == nullptr || kind == kTagKnock) {  // not wanted any more, or a knock that was answered
    if (dial != nullptr) dial->under_way = false;
    close(event.link, link, out);
    return true;
  }
  if (kind == kTagServer) {
    link.server = static_cast<std::size_t>(event.tag & 0xffff) + 1;
    link.expected = servers_[link.server - 1].node;
    out.link(event.link).raw(kConnectRequest);
    out.upgrade(event.link);
    link.stage = Stage::upgrading;  // what this step writes is still text
  } else {
    link.expected = static_cast<NodeId>(event.tag & 0xffff);
    say_hello(event.link, out);
  }
  return true;
}

Peers::Dial* Peers::dial_of_tag(std::uint64_t tag) {
  const auto low = static_cast<std::size_t>(tag & 0xffff);
  if ((tag & kTagKind) == kTagServer) {
    if (static_cast<std::uint32_t>(tag >> 16) != servers_round_ || low >= server_dials_.size()) return nullptr;
    return &server_dials_[low];
  }
  auto i = node_dials_.find(static_cast<NodeId>(low));
  return i == node_dials_.end() ? nullptr : &i->second;
}

Peers::Dial* Peers::dial_of(const Link& link) {
  if (!link.ours) return nullptr;
  if (link.server != 0) return &server_dials_[link.server - 1];
  auto i = node_dials_.find(link.expected);
  return i == node_dials_.end() ? nullptr : &i->second;
}

bool Peers::link_down(Time now, env::LinkId id) {
  Link* link = find(id);
  if (link == nullptr) return false;
  if (Dial* dial = link->stage == Stage::closing ? nullptr : dial_of(*link)) {
    dial->under_way = false;
    dial->next = std::max(dial->next, link->stage == Stage::open ? now : now + limits::kConnectRetry);
  }
  if (link->stage == Stage::open) {
    unmap(id, *link);
    advance(*link, Stage::closing);
  }
  forget(id);
  return true;
}

// A link can be closed at any stage. Otherwise it takes them one by one.
void Peers::advance(Link& link, Stage next) {
  NDB_CHECK(next == Stage::closing || static_cast<int>(next) == static_cast<int>(link.stage) + 1);
  link.stage = next;
}

// Ends an open link: removes it from the maps and tells the owner.
void Peers::unmap(env::LinkId id, const Link& link) {
  NDB_CHECK(link.stage == Stage::open);
  auto n = by_node_.find(link.hello.node);
  if (n != by_node_.end() && n->second == id) by_node_.erase(n);
  auto r = by_raft_.find(link.hello.raft_id);
  if (r != by_raft_.end() && r->second == id) by_raft_.erase(r);
  if (link.hello.kind == wire::PeerKind::api) count_client(link, false);
  tell(Change::Kind::down, id, link);
}

void Peers::count_client(const Link& link, bool up) {
  NDB_CHECK(up || has_client(link.hello.node));
  clients_ += up ? 1 : std::size_t{0} - 1;
  std::size_t& n = clients_of_[link.hello.node];
  n += up ? 1 : std::size_t{0} - 1;
  if (n == 0) clients_of_.erase(link.hello.node);
}

// Tells the owner that an open link was added or removed.
void Peers::tell(Change::Kind kind, env::LinkId id, const Link& link) {
  Change c;
  c.kind = kind;
  c.node = link.hello.node;
  c.peer = link.hello.kind;
  c.link = id;
  c.raft_id = link.hello.raft_id;
  c.incarnation = link.hello.incarnation;
  c.session = link.hello.session;
  c.worker_links = link.hello.worker_links;
  changes.push_back(std::move(c));
}

bool Peers::no_link(Time now, const env::Event& event) {
  const std::uint64_t kind = event.tag & kTagKind;
  if (kind != kTagServer && kind != kTagNode && kind != kTagKnock) return false;
  Dial* dial = dial_of_tag(event.tag);
  if (dial == nullptr) return true;
  dial->under_way = false;
  dial->next = now + (kind == kTagKnock ? limits::kKnockRetry : limits::kConnectRetry);
  if (!event.refused) return true;
  Change c;
  c.kind = Change::Kind::port_refused;
  const auto low = static_cast<std::size_t>(event.tag & 0xffff);
  if (kind == kTagServer) {
    c.peer = wire::PeerKind::mgm;
    c.node = servers_[low].node != 0 ? servers_[low].node : server_ids_[low];
  } else {
    c.peer = wire::PeerKind::data;
    c.node = static_cast<NodeId>(low);
    c.incarnation = dial->incarnation;
  }
  if (link_of(c.node) == 0) changes.push_back(std::move(c));
  return true;
}

void Peers::forget(env::LinkId id) {
  const Link& link = *links_[id];
  if (link.stage == Stage::open && link.hello.kind == wire::PeerKind::api) count_client(link, false);
  std::erase(link.ours ? dialled_ : mute_, id);
  links_[id].reset();
}

std::size_t Peers::make_room(std::size_t n, env::Outbox& out) {
  std::size_t closed = 0;
  for (std::size_t i = 0; i < mute_.size() && closed < n; ++i) {
    Link& link = *links_[mute_[i]];
    if (link.stage != Stage::waiting) continue;
    close(mute_[i], link, out);
    ++closed;
  }
  return closed;
}

void Peers::adopt(Time now, env::LinkId id, std::string address) {
  next_ = 0;
  make(now, id, std::move(address), false);
}

// --- time

void Peers::wish(Time t, env::Outbox& out) {
  next_ = std::min(next_, t);
  out.wake_at(t);
}

// Handles a link that was dialled here and has no Hello yet.
void Peers::look_after(Time now, env::LinkId id, Link& link, env::Outbox& out) {
  if (link.stage == Stage::upgrading) {
    advance(link, Stage::hello_due);
    wish(now, out);
  } else if (link.stage == Stage::hello_due) {
    say_hello(id, out);
    advance(link, Stage::waiting);
  }
  if (link.deadline > now) {
    if (link.deadline != kNever) wish(link.deadline, out);
    return;
  }
  out.log(env::Severity::warning, "closing the link of " + link.address + ": no hello in time");
  if (Dial* dial = dial_of(link)) {
    dial->under_way = false;
    dial->next = now + limits::kConnectRetry;
  }
  close(id, link, out);
}

// Closes accepted links that send no Hello. There may be thousands, so only a few at a time, with one log line a
// second.
void Peers::close_mute(Time now, env::Outbox& out) {
  if (now < mute_next_) {
    wish(mute_next_, out);
    return;
  }
  std::size_t i = 0;
  for (; i < mute_.size() && i < kMuteClosedAtOnce; ++i) {
    Link& link = *links_[mute_[i]];
    if (link.stage != Stage::waiting) continue;  // open, or being closed
    if (link.deadline > now) {
      wish(link.deadline, out);
      break;
    }
    ++mute_closed_;
    if (mute_told_ == 0 || now - mute_told_ >= kSecond) {
      std::string text = "closing the link of " + link.address + ": no hello in time";
      if (mute_closed_ > 1) text += fmt::format(" (nor on {} other links)", mute_closed_ - 1);
      out.log(env::Severity::warning, std::move(text));
      mute_told_ = now;
      mute_closed_ = 0;
    }
    close(mute_[i], link, out);
  }
  if (i == kMuteClosedAtOnce) {
    mute_next_ = now + kMillisecond;
    wish(mute_next_, out);
  }
  mute_.erase(mute_.begin(), mute_.begin() + static_cast<std::ptrdiff_t>(i));
}

void Peers::tick(Time now, env::Outbox& out) {
  if (now < next_) {  // nothing happened since and nothing is due
    out.wake_at(next_);
    return;
  }
  next_ = kNever;
  for (env::LinkId id : dialled_) look_after(now, id, *links_[id], out);
  std::erase_if(dialled_, [&](env::LinkId id) { return links_[id]->stage == Stage::open; });
  close_mute(now, out);
  for (env::LinkId id = 1; recheck_ && id < links_.size(); ++id) {
    Link* link = links_[id].get();
    if (link == nullptr || link->stage != Stage::open) continue;
    if (Failure why = check(link->hello)) refuse(id, *link, why, out);
  }
  recheck_ = false;
  watch(now, out);
  dial_servers(now, out);
  dial_nodes(now, out);
}

bool Peers::wants_server(std::size_t index) const {
  const Server& s = servers_[index];
  const auto id_of = [&](std::size_t i) { return servers_[i].node != 0 ? servers_[i].node : server_ids_[i]; };
  const NodeId id = id_of(index);
  if (s.port == 0 || s.host.empty()) return false;
  if (id == 0) return true;
  if (id == self_.node || link_of(id) != 0) return false;
  for (std::size_t i = 0; i < servers_.size(); ++i) {  // of two links at once, each side would close another one
    if (id_of(i) == id && server_dials_[i].under_way) return false;
  }
  return true;
}

// The other server should connect. But a new one may have a file that lacks this one, and would wait for a leader.
bool Peers::is_awaited_server(std::size_t index) const {
  return self_.kind == wire::PeerKind::mgm && servers_[index].node > self_.node;
}

void Peers::dial_servers(Time now, env::Outbox& out) {
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    Dial& dial = server_dials_[i];
    if (dial.under_way) continue;
    const bool is_awaited = is_awaited_server(i);
    if (!wants_server(i) || (is_awaited && (!catalog_ || !catalog_->started))) {
      dial.missed_since = kNever;
      continue;
    }
    if (is_awaited && dial.missed_since == kNever) {
      dial.missed_since = now;
      dial.next = now + kServerOverdue;
    }
    if (now < dial.next) {
      wish(dial.next, out);
      continue;
    }
    dial.under_way = true;
    dial.next = now + limits::kConnectRetry;
    dial.missed_since = kNever;
    out.connect(kTagServer | std::uint64_t{servers_round_} << 16 | i, servers_[i].host, servers_[i].port, true);
  }
}

bool Peers::let_in() const {
  const meta::Node* me = catalog_ ? catalog_->node(self_.node) : nullptr;
  return me != nullptr && me->state != meta::NodeState::down && self_.incarnation != 0 &&
         me->incarnation == self_.incarnation;
}

void Peers::dial_nodes(Time now, env::Outbox& out) {
  if (!catalog_) return;
  const bool dials_all = self_.kind == wire::PeerKind::data && !let_in();
  for (const auto& [id, node] : catalog_->nodes) {
    if (node.type != meta::NodeType::data || id == self_.node) continue;
    if (node.port == 0 || node.disabled) continue;
    if (link_of(id) != 0) {
      if (auto i = node_dials_.find(id); i != node_dials_.end()) i->second.missed_since = kNever;
      continue;
    }
    // A node that is down may be a voter of the log that has returned and knows only this node. Without each other's
    // vote, neither would ever hear of a leader.
    const bool down = node.state == meta::NodeState::down;
    if (down && self_.kind != wire::PeerKind::data) continue;
    Dial& dial = node_dials_[id];
    if (dial.under_way) continue;
    if (now < dial.next) {
      wish(dial.next, out);
      continue;
    }
    if (dial.missed_since == kNever) dial.missed_since = now;
    // The same holds for a node that was killed and has returned before it was declared dead.
    const bool missed = now - dial.missed_since > limits::kMetaElection;
    const bool connects = self_.kind == wire::PeerKind::data && (dials_all || down || missed || id < self_.node);
    dial.under_way = true;
    dial.incarnation = node.incarnation;
    dial.next = now + (down ? limits::kMetaElection : connects ? limits::kConnectRetry : limits::kKnockRetry);
    out.connect((connects ? kTagNode : kTagKnock) | id, node.address, node.port);
  }
}

// --- answers

Peers::Link* Peers::find(env::LinkId id) { return id < links_.size() ? links_[id].get() : nullptr; }
const Peers::Link* Peers::find(env::LinkId id) const { return id < links_.size() ? links_[id].get() : nullptr; }

const wire::Hello* Peers::hello_of(env::LinkId id) const {
  const Link* link = find(id);
  return link != nullptr && link->stage == Stage::open ? &link->hello : nullptr;
}
env::LinkId Peers::link_of(NodeId node) const {
  auto i = by_node_.find(node);
  return i == by_node_.end() ? 0 : i->second;
}
env::LinkId Peers::link_of_raft(std::uint64_t raft_id) const {
  auto i = by_raft_.find(raft_id);
  return i == by_raft_.end() ? 0 : i->second;
}
NodeId Peers::node_of(env::LinkId id) const {
  const wire::Hello* h = hello_of(id);
  return h != nullptr ? h->node : NodeId{0};
}
std::uint64_t Peers::raft_of(env::LinkId id) const {
  const wire::Hello* h = hello_of(id);
  return h != nullptr ? h->raft_id : 0;
}
bool Peers::known(env::LinkId id) const { return hello_of(id) != nullptr; }
bool Peers::awaits_hello(env::LinkId id) const {
  const Link* link = find(id);
  return link != nullptr && !link->ours && link->stage == Stage::waiting;
}
wire::PeerKind Peers::kind_of(env::LinkId id) const {
  const wire::Hello* h = hello_of(id);
  NDB_CHECK(h != nullptr);
  return h->kind;
}
std::uint64_t Peers::session_of(env::LinkId id) const {
  const wire::Hello* h = hello_of(id);
  return h != nullptr && h->kind == wire::PeerKind::api ? h->session : 0;
}
const std::string& Peers::address_of(env::LinkId id) const {
  const Link* link = find(id);
  return link != nullptr ? link->address : kNoAddress;
}
std::vector<env::LinkId> Peers::links(wire::PeerKind kind) const {
  std::vector<env::LinkId> found;
  for (env::LinkId id = 1; id < links_.size(); ++id) {
    const wire::Hello* h = hello_of(id);
    if (h != nullptr && h->kind == kind) found.push_back(id);
  }
  return found;
}

}  // namespace ndb::control
