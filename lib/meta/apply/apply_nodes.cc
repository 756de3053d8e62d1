// Data nodes join and leave; starts of the whole cluster.
#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/members.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {

std::uint32_t in_sync_members(const Catalog& c, GroupId g, NodeId but) {
  const Group* group = c.group(g);
  std::uint32_t n = 0;
  if (group == nullptr) return n;
  for (const NodeId id : group->members) {
    const Node* node = c.node(id);
    n += id != but && node != nullptr && node->state == NodeState::in_sync ? 1 : 0;
  }
  return n;
}

namespace {

// Checks that this is a configured data node that may take part.
Failure usable(const Catalog& c, NodeId id) {
  const Node* n = c.node(id);
  if (n == nullptr) {
    return {Error::no_such_node, fmt::format("no node {} in the configuration (generation {})", id, c.generation)};
  }
  if (n->type != NodeType::data) {
    return {Error::wrong_node_id,
            fmt::format("node {} is configured as {} node, not as data node", id, name_of(n->type))};
  }
  if (n->disabled) return {Error::bad_node_state, fmt::format("node {} is disabled; enable it first", id)};
  return {};
}

Failure wrong_incarnation(const Node& n, std::uint32_t incarnation) {
  return {Error::version_moved, fmt::format("node {} has incarnation {}, not {}: it was started again since", n.id,
                                            n.incarnation, incarnation)};
}

// Fails when a group holds more than copies and has no member in sync: all nodes are then restored together, from their
// disks.
Failure some_group_lost(const Catalog& c) {
  for (const auto& [id, g] : c.groups) {
    if (in_sync_members(c, id) == 0 && holds_rows_that_count(c, id)) {
      return {Error::not_ready,
              fmt::format("node group {} has no member in sync: all nodes restart together, from their disks", id)};
    }
  }
  return {};
}

void record_outage(Node& n, std::int64_t when_s, bool is_crash) {
  if (when_s <= 0) return;
  if (n.outages.size() == kOutagesKept) n.outages.erase(n.outages.begin());
  n.outages.push_back({when_s, n.incarnation, is_crash});
}

// The log misses a crash if the node is back before the verdict. It takes a stop for a crash if it had no majority at
// that time, as at the end of a shutdown.
void correct_outages(Node& n, const NodeJoins& x) {
  if (x.follows_stop) {
    std::erase_if(n.outages, [&](const Outage& outage) { return outage.incarnation == n.incarnation; });
  } else if (n.state == NodeState::in_sync) {
    record_outage(n, x.now_s, true);
  }
}

// The log cannot record the last stops of a shutdown, so nothing is known of the time before. A member that misses the
// restart counts as failed from then on.
void restart_failure_times(Catalog& c, std::int64_t now_s) {
  for (auto& [id, n] : c.nodes) {
    const bool is_missing = n.state == NodeState::down && n.group != kNoGroup && !n.disabled && !is_newcomer(c, n);
    n.failed_s = is_missing && c.feature_level >= kLevelWithReplacements ? now_s : 0;
  }
}

}  // namespace

CommandResult run(Change& change, const NodeJoins& x) {
  Catalog& c = change.c;
  if (auto f = usable(c, x.node)) return refuse(std::move(f));
  if (x.workers < 1 || x.workers > limits::kWorkersMax) {
    return refuse(Error::bad_definition,
                  fmt::format("node {} has {} workers; a node takes 1 to {}", x.node, x.workers, limits::kWorkersMax));
  }
  Node& n = c.nodes[x.node];
  // The node has a new process, so what the old one held in memory is gone. While a peer in sync has the rows, this
  // entry declares the old incarnation dead. Without such a peer, no node in the catalog would hold the rows.
  const bool without_rows = x.initial || (x.empty_disk && x.raft_id != n.raft_id);
  if (without_rows && n.state == NodeState::in_sync && n.group != kNoGroup && in_sync_members(c, n.group, n.id) == 0 &&
      holds_rows_that_count(c, n.group)) {
    return refuse(Error::would_lose_group,
                  fmt::format("node {} was the last member of node group {} in sync and comes without its rows: "
                              "letting it in would lose them; start it with its files, or start another member first",
                              x.node, n.group));
  }
  if (c.feature_level >= kLevelWithOutages) correct_outages(n, x);
  const bool was_in_sync = set_state(n, NodeState::joining) == NodeState::in_sync;
  n.failed_s = 0;
  n.last_generation = 0;
  n.incarnation++;
  n.raft_id = x.raft_id;
  n.address = x.address;
  n.port = x.port;
  n.workers = x.workers;
  if (c.feature_level >= kLevelWithPlacement) n.host_memory = x.host_memory;
  n.generation = x.generation;
  c.next_backup = std::max(c.next_backup, x.backup + 1);
  was_in_sync ? change.group(n.group) : change.bystander_in(n.group);
  give_up_lost_copies(change, false);
  return done({n.incarnation});
}

CommandResult run(Change& change, const NodeInSync& x) {
  Catalog& c = change.c;
  if (auto f = usable(c, x.node)) return refuse(std::move(f));
  Node& n = c.nodes[x.node];
  if (n.incarnation != x.incarnation) return refuse(wrong_incarnation(n, x.incarnation));
  if (n.state == NodeState::in_sync) return nothing_to_do(fmt::format("node {} is in sync already", x.node));
  if (n.state != NodeState::joining) {
    return refuse(Error::bad_node_state, fmt::format("node {} is down; it must join first", x.node));
  }
  if (!c.started) {
    return refuse(Error::not_ready, "the cluster has not been started; its first start brings the nodes in sync");
  }
  const Group* g = c.group(n.group);
  const View view = g == nullptr ? 0 : g->content_view();
  if (x.group_view != view) {
    return refuse(
        Error::version_moved,
        g == nullptr
            ? fmt::format("node {} belongs to no node group any more; ask again", x.node)
            : fmt::format(
                  "node group {} changed at version {}, node {} was confirmed for version {}; ask the primaries again",
                  g->id, view, x.node, x.group_view));
  }
  if (g != nullptr && in_sync_members(c, g->id) == 0 && holds_fragments(c, g->id)) {
    return refuse(
        Error::would_lose_group,
        fmt::format("node group {} has no member in sync that node {} could have got its rows from", g->id, x.node));
  }
  if (g != nullptr) {
    if (auto f = some_group_lost(c)) {
      NDB_PROBE("meta.in_sync_while_a_group_is_lost");
      return refuse(std::move(f));
    }
  }
  if (x.flushed != 0 && x.flushed < c.durable_epoch)
    return refuse(Error::version_moved, fmt::format("the files of node {} lack epoch {}", x.node, c.durable_epoch));
  if (is_newcomer(c, n)) c.groups.at(n.group).passages.erase(n.id);
  set_state(n, NodeState::in_sync);
  change.view();
  change.group(n.group);
  return done();
}

CommandResult run(Change& change, const NodeDown& x) {
  Catalog& c = change.c;
  auto i = c.nodes.find(x.node);
  if (i == c.nodes.end()) return refuse(Error::no_such_node, fmt::format("no node {} in the configuration", x.node));
  Node& n = i->second;
  if (n.type != NodeType::data) return refuse(Error::wrong_node_id, fmt::format("node {} is not a data node", x.node));
  if (n.incarnation != x.incarnation) return refuse(wrong_incarnation(n, x.incarnation));
  if (x.leader_number != 0 && x.leader_number != c.leader_number) {
    return refuse(Error::version_moved, fmt::format("the verdict on node {} was made by an earlier leader", x.node));
  }
  if (n.state == NodeState::down) return nothing_to_do(fmt::format("node {} is down already", x.node));
  const bool last = n.state == NodeState::in_sync && n.group != kNoGroup && in_sync_members(c, n.group, n.id) == 0;
  if (last && !x.forced && holds_rows_that_count(c, n.group)) {
    return refuse(Error::would_lose_group,
                  fmt::format("node {} is the last member of node group {} in sync; start another member and wait "
                              "until it is in sync, or force it and lose the group",
                              x.node, n.group));
  }
  const bool was_in_sync = set_state(n, NodeState::down) == NodeState::in_sync;
  if (c.feature_level >= kLevelWithSpares) n.failed_s = x.failed_s;
  if (c.feature_level >= kLevelWithOutages) {
    const bool is_verdict = x.leader_number != 0;  // else the node leaves by itself
    if (is_verdict) record_outage(n, x.failed_s, x.forced);
    n.last_generation = c.generation;
  }
  was_in_sync ? change.group(n.group) : change.bystander_in(n.group);
  give_up_lost_copies(change, false);
  CommandResult o = done();
  if (last) o.text = fmt::format("node group {} has no member in sync any more", n.group);
  return o;
}

// --- epochs, and the start from disks

CommandResult run(Change& change, const EpochDurable& x) {
  if (x.epoch <= change.c.durable_epoch) return nothing_to_do("that epoch is durable already");
  if (x.view != 0 && x.view != change.c.view) {
    NDB_PROBE("meta.epoch_durable_too_late");
    return refuse(Error::version_moved,
                  fmt::format("the view is {}, not {}: nodes may have joined or left since epoch {} was flushed",
                              change.c.view, x.view, x.epoch));
  }
  // Otherwise the other groups would get ahead of what the files of the lost group hold.
  if (auto f = some_group_lost(change.c)) {
    NDB_PROBE("meta.epoch_durable_without_a_group");
    return refuse(std::move(f));
  }
  change.c.durable_epoch = x.epoch;
  if (change.c.feature_level >= kLevelWithPeerRounds) change.c.peer_view = x.allows_peer_rounds ? x.view : 0;
  return done();
}

// A young group has got its fragments after the last peer round, so it has no share in that epoch.
static void adopt_stored_epoch(Catalog& c, Epoch epoch) {
  NDB_PROBE("meta.restart_at_stored_epoch");
  for (auto& [id, g] : c.groups) {
    if (!is_young(c, g)) continue;
    g.empty_until = epoch;
    for (Tenure& t : c.history.tenures) {
      if (t.group == id && t.until == Tenure::kOpen) t.since = epoch;
    }
  }
  c.durable_epoch = epoch;
}

CommandResult run(Change& change, const RestartCluster& x) {
  Catalog& c = change.c;
  if (!c.started) return refuse(Error::bad_node_state, "the cluster has never been started");
  if (x.epoch < c.durable_epoch || (x.epoch > c.durable_epoch && c.feature_level < kLevelWithPeerRounds)) {
    return refuse(Error::version_moved, fmt::format("epoch {} is not the durable one, {}", x.epoch, c.durable_epoch));
  }
  for (const auto& [id, n] : c.nodes) {
    if (n.state == NodeState::in_sync && n.group != kNoGroup) {
      return refuse(Error::bad_node_state, fmt::format("node {} is in sync: the cluster runs", id));
    }
  }
  std::map<GroupId, std::uint32_t> back;
  for (const auto& m : x.nodes) {
    if (auto f = usable(c, m.node)) return refuse(std::move(f));
    const Node& n = c.nodes[m.node];
    if (n.incarnation != m.incarnation) return refuse(wrong_incarnation(n, m.incarnation));
    if (n.state != NodeState::joining) {
      return refuse(Error::bad_node_state, fmt::format("node {} is not joining", m.node));
    }
    if (is_newcomer(c, n)) {
      return refuse(Error::bad_node_state, fmt::format("node {} has not been in sync in its node group", m.node));
    }
    back[n.group]++;
  }
  for (const auto& [id, g] : c.groups) {
    if (holds_rows_that_count(c, id) && back[id] == 0) {
      return refuse(
          Error::would_lose_group,
          fmt::format("node group {} has no member with its rows; start one of nodes {}", id, listed(g.members)));
    }
  }
  NDB_PROBE("meta.restart_cluster");
  if (x.epoch > c.durable_epoch) adopt_stored_epoch(c, x.epoch);
  for (const auto& m : x.nodes) set_state(c.nodes[m.node], NodeState::in_sync);
  restart_failure_times(c, x.now_s);
  give_up_lost_copies(change, true);
  repeat_alterations(change);
  end_table_locks(change);
  revoke_server_leases(change);
  if (const Job* j = c.running_job(); j != nullptr && !j->tables.empty() && !past_commit_point(j->phase)) {
    if (j->resume_on_failure) {
      copy_again(change, j->id);
    } else {
      roll_back(change, j->id, Error::node_failure, "the cluster was restarted from its disks");
    }
  }
  for (auto& [id, g] : c.groups) {
    g.view = change.index;
    g.restarted = change.index;
    g.steady_since = 0;
  }
  change.view();
  return done();
}

// --- the first start

namespace {

using Members = std::map<GroupId, std::vector<NodeId>>;

Failure check_starters(const Catalog& c, const std::vector<NodeId>& nodes) {
  for (std::size_t i = 0; i < nodes.size(); i++) {
    if (auto f = usable(c, nodes[i])) return f;
    if (std::count(nodes.begin(), nodes.end(), nodes[i]) > 1) {
      return {Error::node_repeated, fmt::format("node {} is listed twice", nodes[i])};
    }
    if (c.node(nodes[i])->state != NodeState::joining) {
      return {Error::bad_node_state, fmt::format("node {} is {}; a first start takes nodes that have just joined",
                                                 nodes[i], name_of(c.node(nodes[i])->state))};
    }
  }
  return {};
}

// A node in reserve takes the place in its group that it wishes for, and stays down until it is enabled and started.
std::vector<NodeId> with_inactive(const Catalog& c, std::vector<NodeId> nodes) {
  if (c.feature_level < kLevelWithInactiveNodes) return nodes;
  for (const auto& [id, n] : c.nodes) {
    if (n.type == NodeType::data && n.disabled && n.wished_group != kNoGroup) nodes.push_back(id);
  }
  return nodes;
}

// Explicit wishes first; then the others, in the order of their ids, fill the lowest groups that
// have room.
Failure assign(const Catalog& c, std::vector<NodeId> nodes, Members* groups) {
  std::sort(nodes.begin(), nodes.end());
  for (const NodeId id : nodes) {
    const Node& n = *c.node(id);
    if (n.wished_group != kNoGroup) (*groups)[n.wished_group].push_back(id);
  }
  for (const auto& [g, members] : *groups) {
    if (members.size() > c.replicas) {
      return {Error::wrong_number_of_nodes,
              fmt::format("node group {} takes {} nodes (NoOfReplicas), but {} wish to be in it: {}", g, c.replicas,
                          members.size(), listed(members))};
    }
  }
  for (const NodeId id : nodes) {
    const Node& n = *c.node(id);
    if (n.wished_group != kNoGroup || n.no_group_wish) continue;
    auto room =
        std::find_if(groups->begin(), groups->end(), [&](const auto& g) { return g.second.size() < c.replicas; });
    GroupId g = 0;
    if (room != groups->end()) {
      g = room->first;
    } else {
      while (groups->contains(g)) g++;
    }
    (*groups)[g].push_back(id);
  }
  return {};
}

}  // namespace

CommandResult run(Change& change, const StartCluster& x) {
  Catalog& c = change.c;
  if (c.generation == 0) return refuse(Error::not_ready, "there is no configuration yet");
  if (c.started) return refuse(Error::bad_node_state, "the cluster has had its first start already");
  if (auto f = check_starters(c, x.nodes)) return refuse(std::move(f));
  Members groups;
  if (auto f = assign(c, with_inactive(c, x.nodes), &groups)) return refuse(std::move(f));
  std::erase_if(groups, [&](const auto& g) {
    return std::ranges::all_of(g.second, [&](NodeId id) { return c.node(id)->disabled; });
  });
  if (groups.empty()) {
    return refuse(Error::wrong_number_of_nodes, "there is no data node to form a node group");
  }
  if (groups.size() > limits::kGroupsMax) {
    return refuse(Error::bad_group_id, fmt::format("a cluster takes at most {} node groups", limits::kGroupsMax));
  }
  for (auto& [g, members] : groups) {
    if (members.size() != c.replicas) {
      return refuse(Error::wrong_number_of_nodes,
                    fmt::format("node group {} has {} of {} nodes (NoOfReplicas): {}; start the missing ones", g,
                                members.size(), c.replicas, listed(members)));
    }
    std::sort(members.begin(), members.end());
  }
  std::vector<std::uint64_t> ids;
  for (const NodeId id : x.nodes) set_state(c.nodes[id], NodeState::in_sync);
  for (const auto& [g, members] : groups) {
    for (const NodeId id : members) c.nodes[id].group = g;
    c.groups[g] = Group{g, members, change.index, 0, c.durable_epoch};
    for (const NodeId id : members) {
      if (c.node(id)->disabled) c.groups[g].passages[id] = Passage::reserved;
    }
    ids.push_back(g);
  }
  c.started = true;
  create_initial_disk_objects(change);
  change.view();
  change.changed();
  return done(std::move(ids));
}

}  // namespace ndb::meta::rules
