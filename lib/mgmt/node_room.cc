#include "mgmt/node_room.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "control/live.h"
#include "meta/worker_spread.h"
#include "mgmt/disk_plans.h"
#include "view/numbers.h"
#include "view/room.h"

namespace ndb::mgmt {

namespace {

// The most that one worker gets of `bytes`, however they are divided among the tables (of this tablespace).
std::uint64_t at_fullest_worker(const meta::Catalog& c, GroupId group, std::uint8_t workers, std::uint64_t bytes,
                                std::optional<meta::TablespaceId> space) {
  std::uint64_t most = 0;
  const meta::Distribution* previous = nullptr;  // most tables lie like it
  for (const auto& [id, t] : c.tables) {
    const meta::Distribution& d = t->distribution;
    if (space && t->disk.tablespace != *space) continue;
    if (previous != nullptr && previous->groups == d.groups && previous->map == d.map) continue;
    previous = &d;
    const meta::WorkerLoad load = meta::worker_load(c, d, group, workers);
    if (load.all != 0) most = std::max(most, bytes / load.all * load.fullest);
  }
  return most;
}

Failure check_tablespaces(const meta::Catalog& c, GroupId group, const NodeSize& size, const wire::DiskReport& report) {
  for (const wire::DiskReport::Space& told : report.spaces) {
    const meta::Tablespace* space = c.disk.space(told.id);
    if (space == nullptr || size.workers == 1) continue;
    if (!space->can_grow()) continue;  // its workers share it
    const std::uint64_t fullest = at_fullest_worker(c, group, size.workers, told.live_bytes, told.id);
    if (Failure f = check_worker_room(c, *space, size.node, size.workers, fullest)) return f;
  }
  return {};
}

view::RoomVerdict judge_rows_of(GroupId group, const NodeSize& size, std::uint64_t bytes, std::uint64_t doubt) {
  return view::judge_room({.node = size.node, .memory = size.memory, .more = bytes, .doubt = doubt, .loads = true},
                          fmt::format("the rows of node group {}", group));
}

NodeSize size_at_next_start(const meta::Catalog& c, NodeId node) {
  constexpr std::uint64_t kAnyHost = UINT64_MAX;
  const control::LiveValues none;  // they end with the process
  return {node, none.data_memory(c, node, kAnyHost), none.settings(c, node).workers()};
}

}  // namespace

Failure check_memory_of(const meta::Catalog& c, const meta::Group& group, const NodeSize& size,
                        std::uint64_t rows_bytes) {
  if (Failure f = judge_rows_of(group.id, size, rows_bytes, 0).refusal) return f;
  const meta::Node* node = c.node(size.node);
  const bool fits_today =
      node->state == meta::NodeState::in_sync && node->group == group.id && node->workers == size.workers;
  if (rows_bytes <= limits::kWorkerBytesMax || fits_today) return {};
  const std::uint64_t fullest = at_fullest_worker(c, group.id, size.workers, rows_bytes, std::nullopt);
  if (fullest <= limits::kWorkerBytesMax) return {};
  return {
      Error::not_enough_memory,
      fmt::format(
          "one of the {} workers of node {} could get {} of rows, but a worker takes {}; give the node more workers",
          size.workers, size.node, view::show_bytes(fullest), view::show_bytes(limits::kWorkerBytesMax))};
}

Failure check_room_for_rows(const meta::Catalog& c, const meta::Group& group, NodeId node,
                            const std::map<NodeId, const wire::Heartbeat*>& reports) {
  const wire::Heartbeat* best = nullptr;  // of the member that packs the rows best
  bool has_its_workers = false;
  const NodeSize size = size_at_next_start(c, node);
  for (const NodeId id : group.members) {
    const auto report = reports.find(id);
    if (report == reports.end() || c.node(id)->state != meta::NodeState::in_sync) continue;
    if (best == nullptr || report->second->memory_used < best->memory_used) best = report->second;
    has_its_workers = has_its_workers || c.node(id)->workers == size.workers;
  }
  if (best == nullptr) return {};
  if (Failure f = check_memory_of(c, group, size, best->memory_used)) return f;
  return has_its_workers ? Failure{} : check_tablespaces(c, group.id, size, best->disk);
}

// A start may pack the rows a little better, but a node that serves is not stopped on that hope.
view::RoomVerdict judge_restart(const meta::Catalog& c, NodeId node,
                                const std::map<NodeId, const wire::Heartbeat*>& reports) {
  const auto report = reports.find(node);
  if (report == reports.end() || c.node(node)->group == kNoGroup) return {};
  const NodeSize size = size_at_next_start(c, node);
  if (size.memory >= report->second->memory_total) return {};
  const std::uint64_t used = report->second->memory_used;
  return judge_rows_of(c.node(node)->group, size, used, 0);
}

}  // namespace ndb::mgmt
