// Chooses the members of the node groups.
//
// Members stay where they are, and the other nodes fill the vacancies. Then two nodes trade their seats for as long as
// that improves, in this order: groups within one zone, groups on one host, members that move, members that share a
// zone or a host, memory that a smaller member leaves unused. A member can leave its group only after its successor has
// entered, so trades that would wait for each other are not made. Groups without a vacancy therefore never change.
#pragma once
#include <map>
#include <vector>

#include "admin/status.h"
#include "view/places.h"

namespace ndb::admin::converge {

using Groups = std::map<GroupId, std::vector<NodeId>>;  // members ascending

using view::Place;

// A node that is to hold rows.
struct Holder {
  NodeId id = 0;
  Place place{};
  std::uint64_t memory = 0;
  GroupId present = kNoGroup;
  GroupId pinned = kNoGroup;  // it must be in this group
  bool serves = false;
};

struct Seats {
  std::size_t groups = 0, replicas = 0;
  std::vector<GroupId> existing{};
  bool refills_groups = true;  // a group that all its members leave gets new ones; else it is drained
};

// Holders that find no seat are left out, and existing groups may keep vacancies. Fails if the pins do not fit.
Result<Groups> choose_groups(const std::vector<Holder>& holders, const Seats& seats);

}  // namespace ndb::admin::converge
