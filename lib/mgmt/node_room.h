// Whether a data node that starts has room for the rows of its node group. Pure.
#pragma once
#include <map>

#include "meta/catalog.h"
#include "view/room.h"
#include "wire/messages.h"

namespace ndb::mgmt {

struct NodeSize {
  NodeId node = 0;
  std::uint64_t memory = 0;  // its DataMemory
  std::uint8_t workers = 1;
};

// not_enough_memory, with the figures. `rows_bytes`: what the rows take at a member.
Failure check_memory_of(const meta::Catalog& c, const meta::Group& group, const NodeSize& size,
                        std::uint64_t rows_bytes);

// For a node as it is configured now, by the last reports of the members in sync; without any, it passes. Also
// not_enough_disk_space, if a worker's share of a tablespace is too small.
Failure check_room_for_rows(const meta::Catalog& c, const meta::Group& group, NodeId node,
                            const std::map<NodeId, const wire::Heartbeat*>& reports);

// For a node that keeps its files, but may have less DataMemory afterwards.
view::RoomVerdict judge_restart(const meta::Catalog& c, NodeId node,
                                const std::map<NodeId, const wire::Heartbeat*>& reports);

}  // namespace ndb::mgmt
