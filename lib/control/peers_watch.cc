// A process that hangs keeps its links open. Closing them here ends whatever waits for it, as its death would.
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "control/peers.h"

namespace ndb::control {

namespace {
constexpr Time kDeadLinkStays = 500 * kMillisecond;  // a node that stops gracefully has yet to hear of its own end
constexpr Time kServerBeat = kSecond;
constexpr Time kServerSilence = 10 * kSecond;
}  // namespace

void Peers::watch(Time now, env::Outbox& out) {
  std::vector<env::LinkId> overdue;
  for (const auto& [node, id] : by_node_) {
    Link& link = *links_[id];
    if (link.hello.kind == wire::PeerKind::data) watch_node(now, link);
    if (link.hello.kind == wire::PeerKind::mgm && self_.kind == wire::PeerKind::mgm) watch_server(now, id, link, out);
    if (link.deadline <= now) overdue.push_back(id);
    if (link.deadline > now && link.deadline != kNever) wish(link.deadline, out);
  }
  for (const env::LinkId id : overdue) {
    NDB_PROBE("control.hung_peer");
    out.log(env::Severity::warning, fmt::format("closing the link of node {}, which is down or hangs", node_of(id)));
    retire(id, out);
  }
}

// Only once for each death, because the node's vote may still be needed. A successor that was too quick dials again.
void Peers::watch_node(Time now, Link& link) {
  const meta::Node* n = catalog_ ? catalog_->node(link.hello.node) : nullptr;
  if (n == nullptr) return;
  if (n->state == meta::NodeState::down) {
    if (std::exchange(link.of_member, false)) link.deadline = now + kDeadLinkStays;
    return;
  }
  link.of_member = true;
  link.deadline = kNever;
}

void Peers::watch_server(Time now, env::LinkId id, Link& link, env::Outbox& out) {
  if (link.beats) link.deadline = link.heard + kServerSilence;
  if (now >= link.next_beat) {
    Writer& w = out.link(id);
    wire::end_message(w, wire::begin_message(w, wire::Type::heartbeat, kControl, kControl));
    link.next_beat = now + kServerBeat;
  }
  wish(link.next_beat, out);
}

}  // namespace ndb::control
