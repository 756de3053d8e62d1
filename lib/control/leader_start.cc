// Starts of the whole cluster: the first one, and restarts from its disks.
#include <algorithm>

#include "base/text.h"
#include "control/leader.h"
#include "meta/listed.h"
#include "meta/members.h"

namespace ndb::control {

namespace {

constexpr Time kStartRetry = kSecond;  // after a start that the log refused

bool takes_part(const meta::Node& n) { return n.type == meta::NodeType::data && !n.disabled; }

bool may_restore(const meta::Catalog& catalog, const meta::Node& n) {
  return takes_part(n) && n.group != kNoGroup && !is_newcomer(catalog, n);
}

std::size_t active_members(const meta::Catalog& catalog, const meta::Group& group) {
  return static_cast<std::size_t>(
      std::ranges::count_if(group.members, [&](NodeId id) { return may_restore(catalog, *catalog.node(id)); }));
}

// The latest epoch that the node's files restore, if that is the durable one or later. Such a node was in sync in every
// peer round since, so it has every commit that was acknowledged as durable.
std::optional<Epoch> reach_of(const meta::Catalog& catalog, const wire::Heartbeat& h) {
  const Epoch reach = std::max(h.restored, h.reach.value_or(0));
  if (reach <= catalog.durable_epoch) return std::nullopt;
  return reach - 1;
}

Time sum(Time a, Time b) { return a == kNever || b == kNever ? kNever : a + b; }

std::string nodes_text(const std::vector<NodeId>& nodes) {
  return fmt::format("{}{}", nodes.size() == 1 ? "node " : "nodes ", meta::listed(nodes));
}

}  // namespace

void Leader::wait_until(Time now, std::string text, Time until, env::Outbox& out) {
  waiting_ = {std::move(text), until, false};
  if (until != kNever && until > now) out.wake_at(until);
}

const wire::Heartbeat* Leader::joining_report(const meta::Node& node) const {
  const Report* r = report(node.id);
  if (node.state != meta::NodeState::joining || r == nullptr || r->last.incarnation != node.incarnation) return nullptr;
  return &r->last;
}

std::set<NodeId> Leader::not_waited_for(const meta::Catalog& catalog) const {
  std::set<NodeId> skip;
  for (const auto& [id, node] : catalog.nodes) {
    if (const wire::Heartbeat* h = joining_report(node)) skip.insert(h->nowait.begin(), h->nowait.end());
  }
  return skip;
}

// A group's last member in sync is silent. Its host may be gone for good, so it counts as any absent node does in a
// restart, provided that a peer's files hold the durable epoch. `silent_since` kNever: it has returned without its
// files, so waiting is in vain.
bool Leader::replaceable(Time now, const meta::Catalog& catalog, const meta::Node& node, Time silent_since,
                         env::Outbox& out) {
  const bool restored = std::ranges::any_of(catalog.group(node.group)->members, [&](NodeId id) {
    const wire::Heartbeat* h = joining_report(*catalog.node(id));
    return h != nullptr && reach_of(catalog, *h) && speaks(now, id) && !is_newcomer(catalog, *catalog.node(id));
  });
  if (!restored) return false;
  const Time until =
      silent_since == kNever || not_waited_for(catalog).contains(node.id) ? now : sum(silent_since, partial_wait_);
  wait_until(now, fmt::format("for node {} (StartPartialTimeout)", node.id), until, out);
  return now >= until;
}

void Leader::start_cluster(Time now, Member& member, env::Outbox& out) {
  const auto catalog = member.catalog();
  if (catalog->started || catalog->generation == 0) return;
  if (!start_request_.none() && member.proposing(start_request_)) return;
  const std::set<NodeId> skip = not_waited_for(*catalog);
  std::vector<NodeId> joining, missing, missing_outside;
  bool with_group = false;
  for (const auto& [id, node] : catalog->nodes) {
    if (!takes_part(node)) continue;
    const bool here = node.state == meta::NodeState::joining && speaks(now, id);
    if (here) joining.push_back(id);
    with_group |= here && !node.no_group_wish;
    if (!here && skip.count(id) == 0) (node.no_group_wish ? missing_outside : missing).push_back(id);
  }
  if (!missing.empty() || !with_group) {
    start_asked_ = kNever;
    if (joining.empty()) return;
    const std::string whom =
        missing.empty() ? "a node without NodeGroup=65536" : nodes_text(missing) + " (first start)";
    wait_until(now, "for " + whom, kNever, out);
    return;
  }
  if (start_asked_ == kNever) start_asked_ = now;
  const Time until = sum(start_asked_, no_group_wait_);
  if (!missing_outside.empty() && now < until) {
    return wait_until(now, "for " + nodes_text(missing_outside) + " (StartNoNodegroupTimeout)", until, out);
  }
  meta::Command c;
  c.body = meta::StartCluster{joining};
  if (const meta::CommandResult trial = meta::dry_run(*catalog, c); !trial.changed)
    return wait_until(now, "for its first start: " + trial.text, kNever, out);
  if (!start_request_.none() && now < start_retry_)
    return wait_until(now, "for another try of its first start", start_retry_, out);
  out.log(env::Severity::info, fmt::format("first start of the cluster with {} data nodes", joining.size()));
  start_request_ = member.propose(now, std::move(c));
  start_retry_ = now + kStartRetry;
}

// A node with older files reports that when its recovery ends, and is not waited for.
Leader::Attendance Leader::attendance(Time now, const meta::Catalog& catalog, const Readiness& is_ready) const {
  const std::set<NodeId> skip = not_waited_for(catalog);
  Attendance nodes;
  for (const auto& [id, node] : catalog.nodes) {
    if (!may_restore(catalog, node)) continue;
    const wire::Heartbeat* h = joining_report(node);
    if (h == nullptr && skip.contains(id)) continue;
    // Its files may hold epochs that the last restart has undone, until it hears of that.
    const bool is_current = h != nullptr && speaks(now, id) && h->version >= catalog.group(node.group)->restarted;
    const std::optional<bool> verdict = is_current ? is_ready(node, *h) : std::nullopt;
    if (verdict.value_or(false)) {
      nodes.ready.push_back(id);
    } else if (!is_current || (!verdict && h->phase < 5)) {
      nodes.absent.push_back(id);
    }
  }
  return nodes;
}

// Whether every group that holds rows has a member that is ready, and nobody else is worth waiting for.
bool Leader::suffices(Time now, const meta::Catalog& catalog, const Attendance& nodes, Epoch epoch, env::Outbox& out) {
  const std::set<NodeId> skip = not_waited_for(catalog);
  bool some_group_complete = false;
  for (const auto& [id, g] : catalog.groups) {
    const auto is_ready = [&](NodeId n) { return std::ranges::count(nodes.ready, n) != 0; };
    const auto ready = static_cast<std::size_t>(std::ranges::count_if(g.members, is_ready));
    some_group_complete |= ready != 0 && ready == active_members(catalog, g);
    if (!holds_rows_that_count(catalog, id) || ready != 0) continue;
    const bool can_come = std::ranges::any_of(
        g.members, [&](NodeId n) { return std::ranges::count(nodes.absent, n) != 0 || skip.contains(n); });
    const std::string what = fmt::format("node group {} with the files of epoch {}", id, epoch);
    wait_until(now,
               diskless_ && !can_come
                   ? "in vain: the nodes are Diskless; to begin anew without tables, start all servers with --initial"
               : can_come ? fmt::format("for one of nodes {} of {}", meta::listed(g.members), what)
                          : fmt::format("in vain: none of nodes {} returned to {}", meta::listed(g.members), what),
               kNever, out);
    waiting_.in_vain = !can_come;
    return false;
  }
  if (nodes.absent.empty()) return true;
  const Time partial = sum(restart_since_, partial_wait_);
  const Time partitioned = sum(partial, partitioned_wait_);
  if (now < partial) {
    wait_until(now, "for " + nodes_text(nodes.absent) + " (StartPartialTimeout)", partial, out);
    return false;
  }
  if (some_group_complete || now >= partitioned) return true;
  wait_until(now, "for " + nodes_text(nodes.absent) + " (StartPartitionedTimeout: no node group is complete)",
             partitioned, out);
  return false;
}

// The member with the longest log speaks for its group, since the end of another one may be damaged. The group with the
// shortest decides. The choice may fall again, if the files of such a member fail later on.
std::optional<Epoch> Leader::choose_restart_epoch(Time now, const meta::Catalog& catalog, env::Outbox& out) {
  const Attendance nodes = attendance(now, catalog, [&](const meta::Node&, const wire::Heartbeat& h) {
    return h.reach || h.restored != 0 ? std::optional(reach_of(catalog, h).has_value()) : std::nullopt;
  });
  if (!suffices(now, catalog, nodes, catalog.durable_epoch, out)) return std::nullopt;
  std::map<GroupId, Epoch> reaches;
  for (const NodeId id : nodes.ready) {
    const meta::Group& group = *catalog.group(catalog.node(id)->group);
    if (!holds_fragments(catalog, group.id) || is_young(catalog, group)) continue;
    reaches[group.id] = std::max(reaches[group.id], reach_of(catalog, report(id)->last).value_or(0));
  }
  Epoch epoch = reaches.empty() ? catalog.durable_epoch : UINT64_MAX;
  for (const auto& [group, reach] : reaches) epoch = std::min(epoch, reach);
  target_ = {epoch, catalog.view};
  return epoch;
}

// When no group has a member in sync, restarts the cluster from its disks: it chooses an epoch, and waits until every
// group that holds fragments has a member whose files have restored exactly that one.
void Leader::restart_cluster(Time now, Member& member, env::Outbox& out) {
  const auto catalog = member.catalog();
  if (!catalog->started || (!restart_request_.none() && member.proposing(restart_request_))) return;
  const auto any_is = [&](meta::NodeState state) {
    return std::ranges::any_of(
        catalog->nodes, [&](const auto& n) { return n.second.state == state && may_restore(*catalog, n.second); });
  };
  if (any_is(meta::NodeState::in_sync) || !any_is(meta::NodeState::joining)) {
    restart_since_ = kNever;
    return;
  }
  if (restart_since_ == kNever) restart_since_ = now;
  const std::optional<Epoch> epoch = choose_restart_epoch(now, *catalog, out);
  if (!epoch) return;
  const Attendance nodes = attendance(now, *catalog, [&](const meta::Node& node, const wire::Heartbeat& h) {
    const bool is_empty = h.restored == catalog->durable_epoch + 1 && is_young(*catalog, *catalog->group(node.group));
    return is_empty || h.restored == *epoch + 1 ? std::optional(true) : std::nullopt;
  });
  if (!suffices(now, *catalog, nodes, *epoch, out)) return;
  meta::RestartCluster x;
  x.epoch = *epoch;
  if (catalog->feature_level >= meta::kLevelWithReplacements) x.now_s = (now + out.unix_offset) / kSecond;
  for (const NodeId id : nodes.ready) x.nodes.push_back({id, catalog->node(id)->incarnation});
  out.log(env::Severity::info,
          fmt::format("restart of the cluster from {} data nodes' disks, epoch {}", x.nodes.size(), x.epoch));
  meta::Command c;
  c.body = std::move(x);
  restart_request_ = member.propose(now, std::move(c));
  restart_since_ = kNever;
}

}  // namespace ndb::control
