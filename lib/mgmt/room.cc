#include "mgmt/room.h"

#include "config/image.h"
#include "config/parameters.h"
#include <algorithm>

#include "base/text.h"
#include "control/live.h"
#include "mgmt/disk_plans.h"
#include "view/room.h"

namespace ndb::mgmt {

namespace {

bool has_told_memory(const meta::Node& node, const wire::Heartbeat& report) {
  return node.group != kNoGroup && node.state != meta::NodeState::down && report.memory_total != 0;
}

// A member that is down has to load what its peers will hold.
void warn_of_absent(const meta::Catalog& c, Room* room) {
  for (const auto& [id, group] : c.groups) {
    const auto peer = std::ranges::find(room->nodes, id, &view::NodeForecast::group);
    if (peer == room->nodes.end() || peer->memory_after <= peer->memory_before) continue;
    for (const NodeId member : group.members) {
      if (std::ranges::count(room->nodes, member, &view::NodeForecast::node) != 0) continue;
      const view::RoomNeed need{
          .node = member, .memory = memory_of_absent(c, member), .more = peer->memory_after, .loads = true};
      if (const Failure refusal = view::judge_room(need, "the rows of its group").refusal)
        room->warnings.push_back(fmt::format("node {} will not start again: {}", member, refusal.text));
    }
  }
}

}  // namespace

std::uint64_t memory_of_absent(const meta::Catalog& c, NodeId node) {
  constexpr std::uint64_t kAnyHost = UINT64_MAX;
  if (const std::uint64_t of_host = c.node(node)->host_memory; of_host != 0) return of_host;
  return control::LiveValues().data_memory(c, node, kAnyHost);
}

void Demand::Course::add(double bytes) {
  net += bytes;
  peak = std::max(peak, net);
}

void Demand::take(GroupId group, const Amount& amount, meta::TablespaceId space) {
  memory_[group].add(amount.bytes);
  if (amount.disk_bytes > 0) on_disk_[{group, space}].add(amount.disk_bytes);
  taken_.add(amount);
}

void Demand::free(GroupId group, const Amount& amount, meta::TablespaceId space) {
  memory_[group].add(-amount.bytes);
  if (amount.disk_bytes > 0) on_disk_[{group, space}].add(-amount.disk_bytes);
}

Demand::Course Demand::memory(GroupId group) const {
  const auto found = memory_.find(group);
  return found == memory_.end() ? Course{} : found->second;
}

Room check_room(const meta::Catalog& c, const LastReports& reports, const Demand& demand, double doubt,
                std::string_view what) {
  Room room;
  for (const auto& [id, report] : reports) {
    const meta::Node& node = *c.node(id);
    if (!has_told_memory(node, *report)) continue;
    const Demand::Course course = demand.memory(node.group);
    const view::RoomNeed need{id, report->memory_total, report->memory_used, whole_number(course.peak),
                              whole_number(course.peak * doubt)};
    const std::uint64_t after = whole_number(static_cast<double>(need.used) + course.net);
    room.nodes.push_back({id, node.group, need.memory, need.used, need.used + need.more, after});
    view::RoomVerdict verdict = view::judge_room(need, what);
    if (!room.refusal) room.refusal = std::move(verdict.refusal);
    if (!verdict.warning.empty()) room.warnings.push_back(std::move(verdict.warning));
  }
  warn_of_absent(c, &room);
  if (!room.refusal) room.refusal = check_disk_space(demand, c, reports);
  return room;
}

meta::Weights spare_memory(const meta::Catalog& c, const LastReports& reports) {
  meta::Weights spare;
  for (const auto& [id, report] : reports) {
    const meta::Node& node = *c.node(id);
    if (!has_told_memory(node, *report) || being_drained(c, node.group)) continue;
    const std::uint64_t limit =
        limits::bytes_for_rows(report->memory_total) - 2 * limits::headroom_bytes(report->memory_total);
    const std::uint64_t bytes = limit - std::min(limit, report->memory_used);
    std::uint64_t& least = spare.try_emplace(node.group, bytes).first->second;
    least = std::min(least, bytes);
  }
  std::erase_if(spare, [](const auto& group) { return group.second == 0; });
  return spare;
}

std::uint64_t memory_in_generation(const meta::Catalog& c, std::uint64_t number, NodeId id) {
  const meta::Generation* generation = c.generation_of(number);
  if (generation == nullptr || generation->image == nullptr) return 0;
  const auto node = std::ranges::find(generation->image->nodes, id, &meta::ConfigNode::id);
  if (node == generation->image->nodes.end() || config::value_of(*node, "AutomaticMemoryConfig") == "1") return 0;
  return config::to_number(config::value_of(*node, "DataMemory"));
}

}  // namespace ndb::mgmt
