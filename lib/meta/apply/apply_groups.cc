// Node groups. The commit point of their creation and removal is the entry itself.
#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/members.h"
#include "meta/old_levels.h"
#include "meta/spares.h"

namespace ndb::meta {

bool holds_fragments(const Catalog& c, GroupId g) { return c.tables.on(g); }

bool holds_rows_that_count(const Catalog& c, GroupId g) {
  const Tables::Use use = c.tables.use(g);
  return use.counting > (c.feature_level >= kLevelWithSpareCopies ? use.copies : 0);
}

bool has_lost_copies(const Catalog& c, GroupId g) {
  return c.tables.use(g).copies != 0 && c.primary(g, 0) == 0 && !holds_rows_that_count(c, g);
}

const Group* lost_target(const Catalog& c) {
  const Job* job = c.running_job();
  if (job == nullptr || job->tables.empty() || past_commit_point(job->phase)) return nullptr;
  for (const auto& [id, g] : c.groups) {
    const Tables::Use use = c.tables.use(id);
    if (use.fragments > use.counting && rules::in_sync_members(c, id) == 0 && !holds_rows_that_count(c, id)) return &g;
  }
  return nullptr;
}

std::string lost_target_text(const Group& g) {
  return fmt::format("node group {}, which rows were being copied to, has no member in sync any more", g.id);
}

}  // namespace ndb::meta

namespace ndb::meta::rules {

bool holds_fragments(const Table& t, GroupId g) {
  const auto& groups = t.distribution.groups;
  return std::find(groups.begin(), groups.end(), g) != groups.end();
}

namespace {

Failure schema_change_allowed(const Catalog& c) {
  if (c.single_user != 0) {
    return {Error::single_user,
            fmt::format("the cluster is in single user mode for node {}; leave it first", c.single_user)};
  }
  if (!c.started) return {Error::not_ready, "the cluster has not been started"};
  return schema_lock(c);
}

// 325, 322: whether this id may be in a new group.
Failure check_candidate(const Catalog& c, NodeId id) {
  if (id == 0 || id > limits::kDataNodeIdMax) {
    return {Error::bad_node_id,
            fmt::format("node id {} is invalid: data nodes have ids 1 to {}", id, limits::kDataNodeIdMax)};
  }
  const Node* n = c.node(id);
  if (n == nullptr) {
    return {Error::node_in_group,
            fmt::format("node {} is not in the configuration (generation {}); add it there first", id, c.generation)};
  }
  if (n->type != NodeType::data) {
    return {Error::node_in_group, fmt::format("node {} is {} node; a node group takes data nodes", id,
                                              n->type == NodeType::api ? "an API" : "a management")};
  }
  if (n->group != kNoGroup)
    return {Error::node_in_group, fmt::format("node {} is already in node group {}", id, n->group)};
  return {};
}

// 324; a group needs a member that is up, which the others follow.
Failure check_alive(const Catalog& c, const std::vector<NodeId>& nodes) {
  NodeId starting = 0;
  for (const NodeId id : nodes) {
    const Node& n = *c.node(id);
    if (n.state == NodeState::in_sync) return {};
    if (n.state == NodeState::joining) starting = id;
  }
  if (starting != 0) {
    return {Error::node_restart_running, fmt::format("node {} is still starting; wait until it is up", starting)};
  }
  return {Error::all_nodes_dead, fmt::format("none of the nodes {} is alive; start one of them first", listed(nodes))};
}

Failure check_groups(const Catalog& c, const CreateGroups& x) {
  std::vector<NodeId> seen;
  for (const auto& nodes : x.groups) {
    for (const NodeId id : nodes) {
      if (auto f = check_candidate(c, id)) return f;
      if (std::find(seen.begin(), seen.end(), id) != seen.end()) {
        return {Error::node_repeated, fmt::format("node {} is listed twice", id)};
      }
      seen.push_back(id);
    }
  }
  if (x.groups.empty()) return {Error::wrong_number_of_nodes, "no nodes are given for a new node group"};
  const std::uint32_t replicas = wanted_replicas(c);
  for (const auto& nodes : x.groups) {
    if (nodes.size() != replicas) {
      return {Error::wrong_number_of_nodes,
              fmt::format("a node group takes {}{} (NoOfReplicas), {}{}{}{}", replicas,
                          replicas == 1 ? " node" : " nodes", nodes.size(),
                          nodes.size() == 1 ? " is given" : " are given", nodes.empty() ? "" : ": ", listed(nodes))};
    }
  }
  if (Failure f = x.lowest_id == 0 ? Failure{} : level_needed(c, kLevelWithChosenIds)) return f;
  const auto taken = static_cast<std::size_t>(std::distance(c.groups.lower_bound(x.lowest_id), c.groups.end()));
  if (x.lowest_id + taken + x.groups.size() > limits::kGroupsMax) {
    return {Error::bad_group_id, fmt::format("a cluster takes at most {} node groups", limits::kGroupsMax)};
  }
  for (const auto& nodes : x.groups) {
    if (auto f = check_alive(c, nodes)) return f;
  }
  return {};
}

// Returns the name of its table. That may be in an alteration, which goes on without this copy.
std::string drop_copy(Change& change, TableId copy) {
  Table t = *change.c.table(change.c.table(copy)->owner);
  std::erase(t.copies, copy);
  std::erase(t.alteration.tables, copy);
  if (t.alteration.target) {
    Table target = *t.alteration.target;
    std::erase(target.copies, copy);
    t.alteration.target = Definition(std::move(target));
  }
  t.rules_view = change.index;
  change.c.tables.erase(copy);
  change.definition(t);
  return t.name;
}

}  // namespace

CommandResult run(Change& change, const CreateGroups& x) {
  Catalog& c = change.c;
  if (auto f = schema_change_allowed(c)) return refuse(std::move(f));
  if (auto f = check_groups(c, x)) return refuse(std::move(f));
  std::vector<std::uint64_t> ids;
  for (const auto& nodes : x.groups) {
    GroupId id = x.lowest_id;
    while (c.groups.contains(id)) id++;
    Group g{id, nodes, change.index};
    std::sort(g.members.begin(), g.members.end());
    for (const NodeId member : g.members) {
      c.nodes[member].group = id;
      c.nodes[member].removed = false;
      c.nodes[member].replaces = record_after_entry(c.nodes[member]);
    }
    g.since = c.durable_epoch;
    c.groups[id] = std::move(g);
    ids.push_back(id);
  }
  change.view();
  change.changed();
  return done(std::move(ids));
}

CommandResult run(Change& change, const DropGroup& x) {
  Catalog& c = change.c;
  if (auto f = schema_change_allowed(c)) return refuse(std::move(f));
  const Group* g = c.group(x.group);
  if (g == nullptr) return refuse(Error::no_such_group, fmt::format("no such node group: {}", x.group));
  std::vector<std::string> users;
  for (const auto& [id, t] : c.tables) {
    if (holds_fragments(*t, x.group)) users.push_back(t->name);
  }
  if (!users.empty()) {
    return refuse(Error::group_in_use,
                  fmt::format("node group {} holds fragments of {}{}{}; drop them, or reorganise them off the group",
                              x.group, users.size(), users.size() == 1 ? " table: " : " tables: ", listed(users)));
  }
  std::map<NodeId, NodeId> records;  // each depends on the other members
  for (const NodeId id : g->members) records[id] = record_after_exit(c, c.nodes[id]);
  for (const auto& [id, record] : records) {
    c.nodes[id].group = kNoGroup;
    c.nodes[id].replaces = record;
  }
  c.groups.erase(x.group);
  if (c.feature_level >= kLevelWithCopiedParts) {  // they would take their parts of a running backup along
    for (const auto& [id, record] : records) replace_backup_writer(change, id);
  }
  for (auto& [id, job] : c.jobs) {  // a later group may take its id; members of older releases leave it in the job
    if (job.active() && c.feature_level >= kLevelWithStateRests) std::erase(job.drain, x.group);
  }
  change.view();
  change.changed();
  CommandResult result = done({x.group});
  result.text = use_leaving_groups(c);
  return result;
}

CommandResult run(Change& change, const DropCopies& x) {
  const Catalog& c = change.c;
  if (auto f = level_needed(c, kLevelWithSpareCopies)) return refuse(std::move(f));
  if (!has_lost_copies(c, x.group)) return nothing_to_do(fmt::format("node group {} has lost no copies", x.group));
  if (has_lost_group(c))
    return refuse(Error::not_ready, "the cluster restarts from its disks, perhaps with these copies");
  NDB_PROBE("meta.copies_dropped");
  std::vector<TableId> copies;
  for (const auto& [id, t] : c.tables.outlines()) {
    if (t.purpose == Purpose::copy && t.groups->front() == x.group && copies.size() < limits::kLotTables)
      copies.push_back(id);
  }
  std::set<std::string> names;
  for (const TableId id : copies) names.insert(drop_copy(change, id));
  CommandResult result = done({x.group});
  result.text = listed(names);
  return result;
}

}  // namespace ndb::meta::rules
