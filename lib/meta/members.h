// What follows from the members of node groups changing (docs/decisions/0038-replicas.md).
//
//   add      no group --add--> entering --NodeInSync--> member        an entering node fills itself like any other
//   remove   member --remove--> leaving --finish--> no group          a leaving member is a backup replica
//   undo     entering --> no group, leaving --> member
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

// NoOfReplicas of the present configuration: the size that every group should have.
std::uint32_t wanted_replicas(const Catalog& c);
// A member that has not been in sync since it got its place. Its files are of no use to its group.
bool is_newcomer(const Catalog& c, const Node& n);
bool is_leaving(const Catalog& c, const Node& n);
bool has_leaving_member(const Catalog& c);
// The members in sync that are not leaving, apart from `but`.
std::vector<NodeId> staying_members(const Catalog& c, const Group& g, NodeId but = 0);
// The group in which the configuration reserves a place for this node (NodeActive=0); nullptr = none.
const Group* reserved_in(const Catalog& c, NodeId node);
// Every group has `replicas` members, and no passage. That is a law below kLevelWithMemberChanges.
bool suits_old_clients(const Catalog& c);
// The node that copies this fragment for the backup; 0 = none. Members that come or go meanwhile do not change it.
NodeId backup_writer(const Catalog& c, const Backup& b, const Group& g, FragmentRef f);

}  // namespace ndb::meta
