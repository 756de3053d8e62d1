// Peers: the Hello exchange on a link, and refusals.
#include <algorithm>

#include "base/text.h"
#include "control/level_gate.h"
#include "control/peers.h"
#include "wire/client_rights.h"

namespace ndb::control {

namespace {

constexpr std::size_t kKeptForNodes = 8;  // one of so many links

const char* kind_word(wire::PeerKind k) {
  switch (k) {
    case wire::PeerKind::data:
      return "a data node";
    case wire::PeerKind::api:
      return "an API client";
    case wire::PeerKind::mgm:
      return "a management server";
  }
  return "a process";
}

bool expects_rights(const wire::Hello& hello) {
  if (hello.kind != wire::PeerKind::api) return false;
  return hello.worker_links == 0;  // otherwise its link to the node has brought them
}

Failure check_release(const wire::Hello& hello) {
  const bool is_client = hello.kind == wire::PeerKind::api;
  const std::uint64_t level = is_client ? hello.incarnation : hello.feature_level();
  if (level >= meta::kOldestServedLevel) return {};
  if (is_client) {
    return {Error::wrong_protocol,
            fmt::format("this client is too old for the cluster; upgrade it to release {} or later, or rebuild it "
                        "with that library",
                        meta::kOldestServedRelease)};
  }
  return {Error::wrong_protocol,
          fmt::format("node id {} runs a program that is too old; upgrade it, in a running cluster by way of release "
                      "{} and 'ndb-mgm upgrade'",
                      hello.node, meta::kOldestServedRelease)};
}

}  // namespace

Failure Peers::check_server(const env::Identity* who, NodeId node) {
  if (who == nullptr) return {};
  if (!who->has(env::Right::join)) return {Error::not_authorised, who->lacks(env::Right::join)};
  if (who->node == 0 || who->node == node) return {};
  return {Error::not_authorised, fmt::format("certificate '{}' is not one for node {}", who->name, node)};
}

bool Peers::on_message(Time now, env::LinkId id, const wire::Message& message, env::Outbox& out) {
  Link* link = find(id);
  if (link == nullptr || link->stage == Stage::closing) return true;  // a late message on a link that is being closed
  const auto type = static_cast<wire::Type>(message.type);
  if (type == wire::Type::heartbeat && link->stage == Stage::open && link->hello.kind == wire::PeerKind::mgm) {
    link->beats = true;
    return true;
  }
  if (type > wire::Type::refused && link->stage == Stage::open) return false;
  next_ = 0;
  if (type == wire::Type::hello) {
    received_hello(now, id, *link, message.body, out);
    return true;
  }
  if (type == wire::Type::refused) {
    received_refusal(now, id, *link, message.body, out);
    return true;
  }
  if (link->stage == Stage::open) return false;
  out.log(env::Severity::warning, "closing the link of " + link->address + ": its first message is not a hello");
  close(id, *link, out);
  return true;
}

void Peers::received_hello(Time now, env::LinkId id, Link& link, Bytes body, env::Outbox& out) {
  constexpr std::size_t kHelloBytesMax = 4096;  // the name in it goes into logs
  Reader r(body);
  wire::Hello hello;
  // A newer protocol may have a longer hello: its version is checked before the rest.
  const std::uint32_t protocol = body.size() >= 4 ? load<std::uint32_t>(body.data()) : wire::kProtocolVersion;
  if (protocol != wire::kProtocolVersion) {
    refuse(id, link,
           {Error::wrong_protocol,
            fmt::format("protocol version {} at the peer, {} here", protocol, wire::kProtocolVersion)},
           out);
    return;
  }
  if (link.stage != Stage::waiting || body.size() > kHelloBytesMax || !decode(r, &hello) || !r.done()) {
    refuse(id, link, {Error::bad_message, "malformed or repeated hello"}, out);
    return;
  }
  if (hello.kind == wire::PeerKind::api) hello.raft_id = 0;  // its end must not look like that of a member
  Failure why = hello.kind == wire::PeerKind::api ? Failure{} : check_server(out.identity(id).get(), hello.node);
  if (!why) why = check(hello);
  if (!why) why = check_fresh(now, hello, link);
  if (!why && hello.kind == wire::PeerKind::api && clients_ >= out.links_max - out.links_max / kKeptForNodes) {
    why = {Error::too_many_open, fmt::format("{} clients are connected", clients_)};
  }
  if (why.error == Error::wrong_cluster && hello.kind != wire::PeerKind::api && hello.of_started_cluster()) {
    changes.push_back({.kind = Change::Kind::stranger,
                       .node = hello.node,
                       .peer = hello.kind,
                       .cluster = hello.cluster_id,
                       .text = hello.cluster_name});
  }
  if (why.error == Error::wrong_protocol && hello.kind != wire::PeerKind::api)
    changes.push_back({.kind = Change::Kind::too_old, .node = hello.node, .peer = hello.kind, .text = why.text});
  if (why) {
    refuse(id, link, why, out);
    return;
  }
  if (link.server != 0) server_ids_[link.server - 1] = hello.node;
  if (Dial* dial = dial_of(link)) dial->under_way = false;
  if (hello.kind != wire::PeerKind::api) {
    const env::LinkId old = link_of(hello.node);
    if (old != 0 && loses_to(old, link, hello)) {
      close(id, link, out);
      return;
    }
    if (old != 0) retire(old, out);
    by_node_[hello.node] = id;
    if (hello.raft_id != 0) by_raft_[hello.raft_id] = id;
  }
  if (!link.ours) say_hello(id, out, hello.kind == wire::PeerKind::api ? self_.worker_links : std::uint8_t{0});
  if (expects_rights(hello)) wire::write_client_rights(out.link(id), out.identity(id).get());
  advance(link, Stage::open);
  link.deadline = kNever;
  link.hello = std::move(hello);
  if (link.hello.kind == wire::PeerKind::api) count_client(link, true);
  next_ = 0;
  tell(Change::Kind::up, id, link);
}

// Of two links between the same two processes, both sides must keep the same one. If they were dialled by different
// sides, that is the one dialled by the higher node id. If the same side dialled both, it is the newer one, because
// that side has lost the older. But a second link dialled by this side (to a server known by two names) is closed while
// the first one is open.
bool Peers::loses_to(env::LinkId old_id, const Link& link, const wire::Hello& hello) const {
  const Link& old = *links_[old_id];
  const bool same = old.hello.raft_id == hello.raft_id && old.hello.incarnation == hello.incarnation;
  if (!same) return false;
  if (old.ours == link.ours) return link.ours;
  const bool ours_wins = self_.node > hello.node;
  return link.ours != ours_wins;
}

void Peers::received_refusal(Time now, env::LinkId id, Link& link, Bytes body, env::Outbox& out) {
  if (const auto who = out.identity(id); who && !who->has(env::Right::join)) {  // a refusal may end this process
    return link.stage == Stage::open ? retire(id, out) : close(id, link, out);
  }
  Reader r(body.substr(0, limits::kMetaTextBytesMax));
  const auto error = static_cast<Error>(r.u16());
  std::string text = r.text();
  if (r.bad()) text = "malformed refusal";
  Change c;
  c.kind = Change::Kind::turned_away;
  c.node = link.expected;
  c.peer = link.server != 0 ? wire::PeerKind::mgm : wire::PeerKind::data;
  c.error = error;
  c.text = std::move(text);
  out.log(env::Severity::warning, "refused by " + link.address + ": " + c.text);
  changes.push_back(std::move(c));
  if (Dial* dial = dial_of(link)) {
    dial->under_way = false;
    dial->next = now + limits::kRefusedRetry;
  }
  if (link.stage == Stage::open) {
    retire(id, out);
  } else {
    close(id, link, out);
  }
}

std::uint64_t Peers::generation_of(const Change& refusal) {
  constexpr std::string_view kBefore = "(generation ";
  const std::size_t at = refusal.text.rfind(kBefore);
  return at == std::string::npos ? 0 : std::strtoull(refusal.text.c_str() + at + kBefore.size(), nullptr, 10);
}

// The checks that do not depend on time: they must hold as long as the link is open.
Failure Peers::check(const wire::Hello& hello) const {
  if (hello.cluster_id != 0 && self_.cluster_id != 0 && hello.cluster_id != self_.cluster_id) {
    return {Error::wrong_cluster, "cluster '" + hello.cluster_name + "' (" + hex(hello.cluster_id) +
                                      ") at the peer, cluster '" + self_.cluster_name + "' (" + hex(self_.cluster_id) +
                                      ") here"};
  }
  if (!hello.cluster_name.empty() && !self_.cluster_name.empty() && hello.cluster_name != self_.cluster_name) {
    return {Error::wrong_cluster,
            "cluster '" + hello.cluster_name + "' at the peer, cluster '" + self_.cluster_name + "' here"};
  }
  if (Failure failure = check_release(hello)) return failure;
  const std::uint8_t most = hello.kind == wire::PeerKind::api ? self_.worker_links : std::uint8_t{0};
  if (hello.worker_links > most) {
    return {Error::bad_message,
            fmt::format("a link for worker {}, where {} workers take such links", hello.worker_links - 1, most)};
  }
  if (hello.node == 0) {
    if (hello.kind == wire::PeerKind::api) return {};
    return {Error::wrong_node_id, std::string(kind_word(hello.kind)) + " without a node id"};
  }
  const std::string who = fmt::format("node id {}", hello.node);
  if (hello.node == self_.node) return {Error::wrong_node_id, who + " is the node id of this process itself"};
  if (!catalog_ || catalog_->generation == 0) return {};  // nothing known yet
  const meta::Node* node = catalog_->node(hello.node);
  // The entries that add or enable a server may have to come from that very server.
  const bool knows_more = hello.kind != wire::PeerKind::api && hello.cluster_id != 0 && hello.view > catalog_->view;
  const meta::Node* stored = stored_ && stored_->version > catalog_->version ? stored_->node(hello.node) : nullptr;
  const bool enabled_since = hello.kind != wire::PeerKind::api && stored != nullptr && !stored->disabled;
  if ((knows_more || enabled_since) && (node == nullptr || node->disabled)) return {};
  if (node == nullptr) {
    return {Error::no_such_node,
            fmt::format("{} is not in the configuration (generation {})", who, catalog_->generation)};
  }
  if (static_cast<int>(node->type) != static_cast<int>(hello.kind)) {
    return {Error::wrong_node_id, who + " is " + kind_word(static_cast<wire::PeerKind>(node->type)) +
                                      " in the configuration, the peer is " + kind_word(hello.kind)};
  }
  if (hello.kind != wire::PeerKind::api && hello.feature_level() < catalog_->feature_level) {
    return {Error::wrong_protocol, fmt::format("{} runs a program that is too old for feature level {}; upgrade it",
                                               who, catalog_->feature_level)};
  }
  if (node->disabled) return {Error::wrong_node_id, who + " is disabled in the configuration"};
  return {};
}

Failure Peers::check_fresh(Time now, const wire::Hello& hello, const Link& link) const {
  if (link.expected != 0 && hello.node != link.expected) {
    return {Error::wrong_node_id,
            fmt::format("node {} answers at {}, node {} was expected", hello.node, link.address, link.expected)};
  }
  if (link.server != 0 && hello.kind != wire::PeerKind::mgm) {
    return {Error::wrong_node_id, std::string(kind_word(hello.kind)) + " answers at " + link.address};
  }
  if (hello.kind == wire::PeerKind::api) {
    const meta::Catalog* known = newest_catalog();
    if (known == nullptr || !is_unserved(*known)) return {};
    return {Error::not_ready, "the cluster is starting from the files of an earlier release; try again"};
  }
  const meta::Node* node = catalog_ ? catalog_->node(hello.node) : nullptr;
  if (node != nullptr && hello.incarnation != 0 && hello.incarnation < node->incarnation) {
    return {Error::wrong_node_id, fmt::format("node {}, incarnation {} was replaced by incarnation {}", hello.node,
                                              hello.incarnation, node->incarnation)};
  }
  const env::LinkId old = link_of(hello.node);
  if (old != 0 && links_[old]->hello.raft_id != hello.raft_id && now - links_[old]->heard < limits::kLease) {
    return {Error::in_use, fmt::format("node id {} is in use by the process at {}", hello.node, links_[old]->address)};
  }
  return {};
}

void Peers::refuse(env::LinkId id, Link& link, const Failure& why, env::Outbox& out) {
  out.log(env::Severity::warning, "refusing " + link.address + ": " + why.sentence());
  Writer& w = out.link(id);
  std::size_t at = wire::begin_message(w, wire::Type::refused, kControl, kControl);
  w.u16(static_cast<std::uint16_t>(why.error));
  w.bytes32(why.sentence());
  wire::end_message(w, at);
  if (Dial* dial = dial_of(link)) {
    dial->under_way = false;
    dial->next = link.heard + limits::kRefusedRetry;
  }
  if (link.stage == Stage::open) {
    retire(id, out);
  } else {
    close(id, link, out);
  }
}

void Peers::retire(env::LinkId id, env::Outbox& out) {
  Link& link = *links_[id];
  unmap(id, link);
  close(id, link, out);
}

void Peers::close(env::LinkId id, Link& link, env::Outbox& out) {
  advance(link, Stage::closing);
  link.deadline = kNever;
  out.close(id);
}

void Peers::say_hello(env::LinkId id, env::Outbox& out, std::uint8_t worker_links) {
  wire::Hello h;
  h.cluster_id = self_.cluster_id;
  h.cluster_name = self_.cluster_name;
  h.kind = self_.kind;
  h.node = self_.node;
  h.raft_id = self_.raft_id;
  h.incarnation = self_.incarnation;
  h.port = self_.port;
  h.workers = self_.workers;
  h.session = meta::kNewestLevel + (before_first_start() ? wire::Hello::kUnstarted : 0);
  h.view = catalog_ ? catalog_->view : 0;
  h.worker_links = worker_links;
  Writer& w = out.link(id);
  std::size_t at = wire::begin_message(w, wire::Type::hello, kControl, kControl);
  wire::encode(w, h);
  wire::end_message(w, at);
}

}  // namespace ndb::control
