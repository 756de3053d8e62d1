#include "view/placement.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "view/figures.h"
#include "view/numbers.h"
#include "view/svg.h"

namespace ndb::view {

namespace {
constexpr std::uint64_t kEvenPoints = 5;
}

std::uint64_t NodeForecast::percent(std::uint64_t bytes) const {
  return memory_total == 0 ? 0 : (bytes * 100 + memory_total / 2) / memory_total;
}

std::string LargeKey::sentence() const {
  return fmt::format("the rows of {} '{}' with {} take {} in node group {}, and cannot be split",
                     cure.empty() ? "an index of table" : "table", table, key.empty() ? "one partition key" : key,
                     show_bytes(bytes), group);
}

std::string LargeKey::advice() const {
  return cure.empty() ? "raise that group's DataMemory, or drop the index" : "this spreads its rows: " + cure;
}

std::vector<GroupId> fuller_groups(const ClusterStatus& status) {
  std::map<GroupId, std::uint64_t> percents;
  for (const NodeStatus& n : status.nodes) {
    const ClusterStatus::Group* group = n.group ? status.group(*n.group) : nullptr;
    const std::optional<std::uint64_t> percent = memory_percent(n);
    if (group == nullptr || group->drained || !n.serves() || !percent) continue;
    percents[group->id] = std::max(percents[group->id], *percent);
  }
  std::uint64_t lowest = 100;
  for (const auto& [group, percent] : percents) lowest = std::min(lowest, percent);
  std::vector<GroupId> fuller;
  for (const auto& [group, percent] : percents) {
    if (percent > lowest + kEvenPoints) fuller.push_back(group);
  }
  return fuller;
}

std::string drained_groups(const ClusterStatus& status) {
  std::vector<GroupId> ids;
  for (const ClusterStatus::Group& group : status.groups) {
    if (group.drained) ids.push_back(group.id);
  }
  return fmt::format("{}", fmt::join(ids, ","));
}

std::vector<ClusterStatus::Imbalance> imbalances_of(const ClusterStatus& status, const Forecast& forecast) {
  const std::string drained = drained_groups(status);
  std::vector<ClusterStatus::Imbalance> all;
  for (const GroupId group : fuller_groups(status)) {
    std::uint64_t before = 0, after = 0;
    for (const NodeForecast& n : forecast.nodes) {
      if (n.group != group) continue;
      before = std::max(before, n.percent(n.memory_before));
      after = std::max(after, n.percent(n.memory_after));
    }
    if (after + 1 < before) {
      all.push_back({group, fmt::format("node group {} is fuller than others", group),
                     fmt::format("'ndb-reorg start --all{}' takes it from {} % to {} %",
                                 drained.empty() ? "" : " --drain=" + drained, before, after)});
    }
    for (const LargeKey& key : forecast.large_keys) {
      if (key.group == group) all.push_back({group, key.sentence(), key.advice()});
    }
  }
  return all;
}

// A track is as long as its node's DataMemory.
std::string forecast_svg(const std::vector<NodeForecast>& nodes) {
  constexpr double kWidth = 352, kTrack = 256, kRow = 44;
  std::uint64_t largest = 1;
  for (const NodeForecast& n : nodes) largest = std::max(largest, n.memory_total);
  const auto length = [&](std::uint64_t bytes) {
    return kTrack * static_cast<double>(std::min(bytes, largest)) / static_cast<double>(largest);
  };
  Svg svg;
  double y = 0;
  for (const NodeForecast& n : nodes) {
    svg.text(0, y + 14, fmt::format("node {} in group {}, {}", n.node, n.group, show_bytes(n.memory_total)), "ink");
    svg.rectangle(0, y + 20, length(n.memory_total), 15, "band", "at most " + show_bytes(n.memory_peak));
    svg.rectangle(0, y + 20, length(n.memory_before), 7, "bar", show_bytes(n.memory_before));
    svg.rectangle(0, y + 28, length(n.memory_after), 7, "accent", show_bytes(n.memory_after));
    svg.text(kTrack + 8, y + 32, fmt::format("{} → {} %", n.percent(n.memory_before), n.percent(n.memory_after)),
             "ink");
    y += kRow;
  }
  svg.rectangle(0, y + 8, 12, 7, "bar").text(18, y + 16, "before");
  svg.rectangle(74, y + 8, 12, 7, "accent").text(92, y + 16, "after the reorganisation");
  return svg.done(kWidth, y + 24, "DataMemory of each node before and after the reorganisation", false);
}

}  // namespace ndb::view
