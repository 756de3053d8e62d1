#include "control/member_changes.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "meta/members.h"

namespace ndb::control {

namespace {
constexpr int kEpochsBeforeRelease = 2;  // the first may have been under way

bool passage_is_stuck(const meta::Catalog& c, const meta::Group& g, const meta::Node& n) {
  if (g.passage(n.id) == meta::Passage::entering) return n.state == meta::NodeState::down;
  return staying_members(c, g).empty();
}

// REQUIRES: every node in sync has reported.
bool feeds_have_passed(Epoch epoch, const meta::Catalog& c, const Leader& leader) {
  return std::ranges::all_of(c.nodes, [&](const auto& n) {
    if (n.second.state != meta::NodeState::in_sync || n.second.group == kNoGroup) return true;
    const Leader::Report* report = leader.report(n.first);
    NDB_CHECK(report != nullptr);
    const auto& handover = report->last.handover;
    return !handover || handover->feed_position >= epoch;
  });
}
}  // namespace

void MemberChanges::step(Time now, Member& member, const Leader& leader, Drains& drains, env::Outbox& out) {
  durable_wanted_ = 0;
  if (!member.leading() || !leader.leading()) return watched_.clear();
  const auto c = member.catalog();
  for (const auto& [id, g] : c->groups) {
    for (const auto& [node, passage] : g.passages) {
      if (passage == meta::Passage::reserved) continue;
      Watch& w = watched_[node];
      if (w.view != g.view) w = {.view = g.view, .durable = c->durable_epoch, .asked = {}};
      if (!w.asked.none() && member.proposing(w.asked)) continue;
      const meta::Node& n = *c->node(node);
      const bool stuck = passage_is_stuck(*c, g, n);
      // While the cluster restarts from its disks, any node may be the next to return.
      const bool counts = stuck && c->primary(id, 0) != 0 && leader.all_rows_served(now, *c);
      w.stuck_since = counts ? std::min(w.stuck_since, now) : kNever;
      meta::ChangeMembers next{meta::ChangeMembers::Step::finish, id, node, g.view};
      if (counts && now - w.stuck_since >= kPatience) {
        out.log(env::Severity::warning,
                passage == meta::Passage::entering
                    ? fmt::format("node {} stays down: its addition to node group {} is undone", node, id)
                    : fmt::format("node group {} has no other member in sync: node {} stays in it", id, node));
        next.step = meta::ChangeMembers::Step::undo;
      } else if (stuck || passage == meta::Passage::entering || !may_go(w, *c, g, n, leader) ||
                 !drains.admit(now, {{}, 0, next})) {
        continue;
      }
      w.asked = member.propose(now, {{}, 0, next});
    }
  }
}

bool MemberChanges::may_go(Watch& w, const meta::Catalog& c, const meta::Group& g, const meta::Node& leaving,
                           const Leader& leader) {
  if (std::ranges::any_of(g.passages, [](const auto& p) { return p.second == meta::Passage::entering; })) return false;
  if (!leader.barrier_reached(c, g.view, false)) return false;
  const bool serves = leaving.state == meta::NodeState::in_sync;
  if (serves && leader.report(leaving.id)->last.oldest_open < g.view) return false;
  if (w.epochs < kEpochsBeforeRelease && std::exchange(w.durable, c.durable_epoch) != c.durable_epoch) w.epochs++;
  if (w.epochs < kEpochsBeforeRelease) {
    durable_wanted_ = c.durable_epoch + 1;
    return false;
  }
  for (const NodeId id : staying_members(c, g)) {
    const auto& handover = leader.report(id)->last.handover;
    if (handover && !handover->owes_checkpoint) continue;
    NDB_PROBE("control.removal_waits_for_checkpoint");
    return false;
  }
  return !serves || feeds_have_passed(w.durable, c, leader);
}

}  // namespace ndb::control
