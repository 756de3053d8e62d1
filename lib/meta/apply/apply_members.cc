// Nodes enter and leave the node groups that exist (meta/members.h).
#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/members.h"
#include "meta/old_levels.h"
#include "meta/spares.h"

namespace ndb::meta::rules {
namespace {

void give_place(Change& change, Group& g, Node& n, Passage passage, NodeId replaces = 0) {
  g.members.insert(std::ranges::upper_bound(g.members, n.id), n.id);
  g.passages[n.id] = passage;
  n.group = g.id;
  n.removed = false;
  n.replaces = replaces != 0 ? replaces : record_after_entry(n);
  // An operator who adds a replaced node again ends the exchange.
  if (const NodeId stand_in = stand_in_for(change.c.nodes, n))
    change.c.nodes.at(stand_in).replaces = replaces == 0 ? NodeId{0} : stand_in;
  change.view();
  change.changed();
}

CommandResult members_changed(Change& change, const Group& g) {
  change.group(g.id);
  change.changed();
  return done({g.id});
}

CommandResult take_place_away(Change& change, Group& g, Node& n) {
  n.replaces = record_after_exit(change.c, n);
  std::erase(g.members, n.id);
  g.passages.erase(n.id);
  replace_backup_writer(change, n.id);
  n.group = kNoGroup;
  n.removed = true;
  return members_changed(change, g);
}

CommandResult let_stay(Change& change, Group& g, const Node& n) {
  NDB_PROBE("meta.removal_undone");
  g.passages.erase(n.id);
  return members_changed(change, g);
}

Failure check_entrant(const Catalog& c, const Group& g, const Node& n) {
  if (n.group != kNoGroup)
    return {Error::node_in_group,
            fmt::format("node {} is in node group {}; remove it from there first", n.id, n.group)};
  if (n.state != NodeState::in_sync) {
    const char* is = n.disabled                   ? "is in reserve; enable and start it first"
                     : n.state == NodeState::down ? "does not run; start it first"
                                                  : "is still starting; wait until it is up";
    return {Error::bad_node_state, fmt::format("node {} {}", n.id, is)};
  }
  if (g.members.size() >= kMembersMax) {
    return {Error::wrong_number_of_nodes,
            fmt::format("node group {} has {} members; a group takes {}, and one more while a replica moves", g.id,
                        g.members.size(), limits::kReplicasMax)};
  }
  if (in_sync_members(c, g.id) == 0) {
    return {Error::all_nodes_dead,
            fmt::format("node group {} has no member in sync; start one of nodes {} first", g.id, listed(g.members))};
  }
  return {};
}

// Of two repairs that race, one wins.
Failure check_replaced(const Catalog& c, const Group& g, NodeId id) {
  if (Failure f = level_needed(c, kLevelWithSpares)) return f;
  const Node* failed = c.node(id);
  if (failed == nullptr || failed->group != g.id)
    return {Error::bad_node_id, fmt::format("node {} is no member of node group {}", id, g.id)};
  if (failed->state != NodeState::down && c.feature_level < kLevelWithReplacements)
    return {Error::bad_node_state, fmt::format("node {} is not down", id)};
  if (const NodeId stand_in = stand_in_for(c.nodes, *failed))
    return {Error::bad_node_state, fmt::format("node {} has stepped in for node {} already", stand_in, id)};
  return {};
}

CommandResult add_member(Change& change, Group& g, Node& n, NodeId replaces) {
  if (g.passage(n.id) == Passage::leaving) return let_stay(change, g, n);
  if (n.group == g.id) return nothing_to_do(fmt::format("node {} is a member of node group {}", n.id, g.id), {g.id});
  if (Failure f = check_entrant(change.c, g, n)) return refuse(std::move(f));
  if (replaces != 0) {
    if (Failure f = check_replaced(change.c, g, replaces)) return refuse(std::move(f));
  }
  NDB_PROBE("meta.member_added");
  give_place(change, g, n, Passage::entering, replaces);
  set_state(n, NodeState::joining);
  return members_changed(change, g);
}

Failure check_others_stay(const Catalog& c, const Group& g, const Node& n) {
  if (!staying_members(c, g, n.id).empty()) return {};
  if (g.members.size() == 1) {
    return {
        Error::would_lose_group,
        fmt::format("node {} is the only member of node group {}; add another one first, or drain and drop the group",
                    n.id, g.id)};
  }
  return {Error::would_lose_group,
          fmt::format("without node {}, node group {} would have no member in sync; wait until another one is", n.id,
                      g.id)};
}

CommandResult remove_member(Change& change, Group& g, Node& n) {
  if (n.group != g.id) return nothing_to_do(fmt::format("node {} is no member of node group {}", n.id, g.id), {g.id});
  if (g.passage(n.id) == Passage::leaving)
    return nothing_to_do(fmt::format("node {} is leaving node group {}", n.id, g.id), {g.id});
  if (is_newcomer(change.c, n)) return take_place_away(change, g, n);
  if (Failure f = check_others_stay(change.c, g, n)) return refuse(std::move(f));
  g.passages[n.id] = Passage::leaving;
  replace_backup_writer(change, n.id);
  return members_changed(change, g);
}

// The leader's steps hold only for the group as the leader saw it.
CommandResult end_passage(Change& change, Group& g, Node& n, const ChangeMembers& x) {
  const Passage passage = g.passage(n.id);
  const bool undoes = x.step == ChangeMembers::Step::undo;
  if (g.view != x.view || (passage != Passage::leaving && !(undoes && passage == Passage::entering)))
    return refuse(Error::version_moved, fmt::format("node group {} has changed since version {}", g.id, x.view));
  if (passage == Passage::entering) {
    NDB_PROBE("meta.addition_undone");
    return take_place_away(change, g, n);
  }
  if (undoes) return let_stay(change, g, n);
  if (Failure f = check_others_stay(change.c, g, n)) return refuse(std::move(f));
  NDB_PROBE("meta.member_removed");
  return take_place_away(change, g, n);
}

}  // namespace

void take_reserved_place(Change& change, Node& n) {
  const Group* g = n.group == kNoGroup && n.state == NodeState::down ? reserved_in(change.c, n.id) : nullptr;
  if (g != nullptr && g->members.size() < kMembersMax)
    give_place(change, change.c.groups.at(g->id), n, Passage::reserved);
}

CommandResult run(Change& change, const ChangeMembers& x) {
  Catalog& c = change.c;
  if (Failure f = level_needed(c, kLevelWithMemberChanges)) return refuse(std::move(f));
  const auto group = c.groups.find(x.group);
  if (group == c.groups.end()) return refuse(Error::no_such_group, fmt::format("no such node group: {}", x.group));
  const auto node = c.nodes.find(x.node);
  if (node == c.nodes.end())
    return refuse(Error::no_such_node, fmt::format("no node {} in the configuration; add it there first", x.node));
  if (node->second.type != NodeType::data)
    return refuse(Error::wrong_node_id, fmt::format("node {} is not a data node", x.node));
  if (x.step > ChangeMembers::Step::remove) return end_passage(change, group->second, node->second, x);
  if (c.single_user != 0) {
    return refuse(Error::single_user,
                  fmt::format("the cluster is in single user mode for node {}; leave it first", c.single_user));
  }
  if (x.step == ChangeMembers::Step::add) return add_member(change, group->second, node->second, x.replaces);
  return remove_member(change, group->second, node->second);
}

}  // namespace ndb::meta::rules
