#include "control/level_gate.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"

namespace ndb::control {

namespace {

constexpr Time kRunningNodesAwaited = 2 * limits::kRefusedRetry;

// A follower's stored entries may hold more than it has applied. A leader has applied all that count.
const meta::Catalog* furthest_catalog(const meta::Catalog* applied, const Member& member, const Peers& peers) {
  const meta::Catalog* stored = peers.newest_catalog();
  if (member.leading() || stored == nullptr) return applied;
  return stored->version > applied->version ? stored : applied;
}

NodeId server_of_previous_release(const Peers& peers) {
  for (const wire::PeerKind kind : {wire::PeerKind::data, wire::PeerKind::mgm}) {
    for (const env::LinkId link : peers.links(kind)) {
      if (peers.hello_of(link)->feature_level() < meta::kNewestLevel) return peers.node_of(link);
    }
  }
  return 0;
}

bool may_run_unseen(const meta::Node& node, const Peers& peers) {
  if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) return false;
  return node.id != peers.self().node && peers.link_of(node.id) == 0;
}

std::string refusal_beside(NodeId old_server, const meta::Catalog& c) {
  return fmt::format(
      "the cluster has feature level {}, and node {} runs an earlier release; complete the upgrade to release {} with "
      "'ndb-mgm upgrade' first, or stop all servers and then start them with this release",
      c.feature_level, old_server, meta::kOldestServedRelease);
}

}  // namespace

void LevelGate::on_change(const Peers::Change& change) {
  if (change.kind == Peers::Change::Kind::too_old) refused_server_ = change.node;
}

void LevelGate::step(Time now, Member& member, const Peers& peers, env::Outbox& out) {
  const NodeId refused = std::exchange(refused_server_, 0);
  const auto applied = member.catalog();
  if (applied->feature_level >= meta::kOldestServedLevel || !refusal_.empty()) return;
  const meta::Catalog& known = *furthest_catalog(applied.get(), member, peers);
  if (!is_unserved(known)) return;
  if (closed_since_ == kNever) {
    closed_since_ = now;
    out.log(env::Severity::warning,
            fmt::format("the metadata log has feature level {}; nothing is served until its leader has raised it to "
                        "{}, which cannot be undone",
                        known.feature_level, meta::kOldestServedLevel));
  }
  if (refused != 0) {
    refusal_ = refusal_beside(refused, known);
  } else if (const NodeId previous = server_of_previous_release(peers)) {
    if (level_is_current(now, member)) refusal_ = refusal_beside(previous, known);
  } else if (member.leading()) {
    raise(now, member, peers, out);
  }
}

bool LevelGate::level_is_current(Time now, Member& member) {
  if (member.leading()) return true;
  if (!probe_.none() && member.catalog()->outcome_of(probe_) != nullptr) return true;
  if (!member.proposing(probe_)) probe_ = member.propose(now, {{}, 0, meta::RaiseLevel{1}});
  return false;
}

void LevelGate::raise(Time now, Member& member, const Peers& peers, env::Outbox& out) {
  if (member.proposing(raise_)) return;
  const auto c = member.catalog();
  NDB_CHECK(is_unserved(*c));
  const auto is_unseen = [&](const auto& node) { return may_run_unseen(node.second, peers); };
  if (now - closed_since_ < kRunningNodesAwaited && std::ranges::any_of(c->nodes, is_unseen)) return;
  NDB_PROBE("control.old_level_raised");
  out.log(env::Severity::warning,
          fmt::format("raising the feature level from {} to {}: releases before {} can no longer use this cluster's "
                      "files, and this cannot be undone",
                      c->feature_level, meta::kOldestServedLevel, meta::kOldestServedRelease));
  raise_ = member.propose(now, {{}, 0, meta::RaiseLevel{meta::kOldestServedLevel}});
}

}  // namespace ndb::control
