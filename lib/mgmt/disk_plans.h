// Whether the nodes' tablespaces have room for what a change moves into them. Pure. A node without a report passes.
#pragma once
#include <map>

#include "mgmt/report.h"
#include "mgmt/room.h"
#include "view/disk_data.h"

namespace ndb::mgmt {

// not_enough_disk_space, with the numbers and the statement that makes room.
Failure check_disk_space(const Demand& demand, const meta::Catalog& catalog,
                         const std::map<NodeId, const wire::Heartbeat*>& reports);
// The same for one worker with so many bytes.
Failure check_worker_room(const meta::Catalog& catalog, const meta::Tablespace& space, NodeId node,
                          std::uint8_t workers, std::uint64_t bytes);
// For DROP DATAFILE. `after`: the catalog in which the file is closed.
Failure check_room_without_file(const meta::Catalog& after, const meta::Tablespace& space,
                                const std::map<NodeId, const wire::Heartbeat*>& reports);

// Adds what the pass of `after` moves between memory and disk. `before`: the same table, whose replicas these are.
void plan_storage_pass(const meta::Table& before, const meta::Table& after, const Replicas& replicas, Demand* demand);

view::DiskData disk_data_of(const meta::Catalog& catalog, const Seen& seen);

}  // namespace ndb::mgmt
