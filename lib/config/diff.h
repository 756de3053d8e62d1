// From one configuration to another: what changes, whether it is allowed, and which nodes must restart for it.
//
//   diff          the differences in effective values, so that moving a value into a default section is no change
//   check_change  the rules of changing: an error = refused; a warning = NDB would accept it, but it does harm, so the
//                 operator has to confirm it (--accept-warnings); nothing = fine. Each says what to do instead.
//   restart_plan  which nodes restart, how, and in which order
//
// Values that the cluster decides itself are not compared: the generation, its owner, a name that was not written, and
// the groups of nodes without a NodeGroup.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "config/config.h"
#include "config/reserve.h"

namespace ndb::config {

enum class ChangeKind : std::uint8_t { added, removed, changed };

struct Change {
  Kind section = Kind::system;
  std::vector<NodeId> nodes;  // one for a node, two for a link, none for [system] and for the defaults of links
  std::string parameter;      // empty = the whole node or link
  ChangeKind kind = ChangeKind::changed;
  std::string old_value, new_value;  // canonical; "" where there was, or will be, none
  Restart restart = Restart::node;
  bool used = true;              // false = no node here uses the parameter, so none needs to restart
  std::vector<NodeId> affected;  // nodes concerned; with `restart` other than online: nodes to restart
  friend bool operator==(const Change&, const Change&) = default;
};

// [system], nodes by id, links by (node1, node2); within one of them by name.
std::vector<Change> diff(const Config& from, const Config& to);
// NDB's blocks ("[ndbd(DB)]", "NodeId=3", "-Name=old", "+Name=new"), each line of a new value
// followed by what it takes.
std::string diff_text(const std::vector<Change>&);
std::string diff_json(const std::vector<Change>&);  // one object with "format_version" and "changes"

using Members = std::map<NodeId, GroupId>;  // of a running cluster; empty: not known

// `removable`: data nodes that are known to be down and in no node group. Nothing is lost with them.
std::vector<Problem> check_change(const Config& from, const Config& to, const std::set<NodeId>& removable = {},
                                  const Reserve& reserve = {}, const Members& members = {});

struct RestartStep {
  std::vector<NodeId> nodes;  // together; more than one only when the whole cluster must stop
  Restart restart = Restart::node;
  std::vector<std::string> parameters;  // the reason for this step
  friend bool operator==(const RestartStep&, const RestartStep&) = default;
};
struct RestartPlan {
  Restart worst = Restart::online;  // online = no node needs a restart
  std::vector<RestartStep> steps;   // to be taken one after the other, each only when the one before is serving again
  std::vector<std::string> online;  // parameters that are applied to running nodes
};
// Management servers first, then data nodes so that two members of a group are as far apart as can
// be, then API nodes. `stock` = for a cluster of NDB itself, which applies nothing online, obeys
// every parameter, and must restart its data and API nodes when a node is added. Node groups are
// those of `to`.
RestartPlan restart_plan(const std::vector<Change>&, const Config& to, bool stock = false);
std::string plan_text(const RestartPlan&);

}  // namespace ndb::config
