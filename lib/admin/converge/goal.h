// What a file asks of one cluster. A run chooses its goal once, so each step brings it nearer, and it ends.
//
//   a data node's section   its role
//   no NodeGroup            it holds rows, in a group that grouping.h chooses
//   NodeGroup=N             it is a member of that group
//   NodeGroup=65536         it stays as it is, like a node in reserve
//   Spare=true              it is in no group
//   none                    it leaves
#pragma once
#include <set>

#include "admin/converge/configuring.h"
#include "admin/converge/grouping.h"

namespace ndb::admin::converge {

struct Wishes {
  bool allow_shrink = false;
  std::size_t groups = 0;   // 0: as many as the nodes make up, which must leave none over
  std::set<Action> only{};  // empty: all
};

struct Goal {
  File file;
  Wishes wishes;
  std::optional<Step> configure;
  std::uint64_t generation = 0;  // for which `configure` is
  Groups groups;
  std::size_t replicas = 0;

  bool allows(Action action) const { return wishes.only.empty() || wishes.only.contains(action); }
  GroupId group_of(NodeId node) const;  // or kNoGroup
};

// `refills_groups`: see Seats. Whether steps lead there is for planner.h to say.
Result<Goal> choose_goal(const File& file, const Wishes& wishes, const State& state, bool refills_groups);

}  // namespace ndb::admin::converge
