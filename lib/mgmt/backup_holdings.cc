#include "mgmt/backup_holdings.h"

#include <algorithm>
#include <ranges>
#include <set>

namespace ndb::mgmt {
namespace {

std::uint64_t bytes_held(const Holding& holding, NodeId writer) {
  if (!holding.bytes || !holding.bytes->contains(writer)) return 0;
  return holding.bytes->at(writer);
}

std::uint64_t most_bytes_held(const Holdings& holdings, NodeId writer) {
  std::uint64_t most = 0;
  for (const auto& [id, holding] : holdings) most = std::max(most, bytes_held(holding, writer));
  return most;
}

bool awaits_a_holding(const Holdings& holdings) {
  return std::ranges::any_of(holdings, [](const auto& holding) { return holding.second.is_awaited; });
}

// The catalog knows only the sum of the sizes, so a short file may be any writer's.
std::vector<NodeId> all_writers(const meta::Backup& backup) {
  return backup.writers | std::views::keys | std::ranges::to<std::vector<NodeId>>();
}

}  // namespace

std::vector<NodeId> lost_writers(const meta::Backup& backup, const Holdings& holdings) {
  if (awaits_a_holding(holdings)) return {};
  std::vector<NodeId> lost;
  std::uint64_t sum = 0;
  bool is_sum_known = true;
  for (const auto& [writer, incarnation] : backup.writers) {
    const std::uint64_t bytes = most_bytes_held(holdings, writer);
    sum += bytes;
    if (bytes != 0) continue;
    is_sum_known = false;
    if (holdings.contains(writer) && holdings.at(writer).bytes) lost.push_back(writer);
  }
  return is_sum_known && sum < backup.bytes ? all_writers(backup) : lost;
}

std::vector<NodeId> unseen_writers(const meta::Backup& backup, const Holdings& holdings) {
  if (awaits_a_holding(holdings)) return {};
  std::vector<NodeId> fewest;
  for (const auto& [id, holding] : holdings) {
    if (!holding.bytes) continue;
    std::vector<NodeId> unseen;
    std::uint64_t sum = 0;
    for (const auto& [writer, incarnation] : backup.writers) {
      sum += bytes_held(holding, writer);
      if (bytes_held(holding, writer) == 0) unseen.push_back(writer);
    }
    if (unseen.empty() && sum >= backup.bytes) return {};
    if (unseen.empty()) unseen = all_writers(backup);
    if (fewest.empty() || unseen.size() < fewest.size()) fewest = std::move(unseen);
  }
  return fewest;
}

std::vector<NodeId> copied_writers(const meta::Backup& backup, const Holdings& holdings) {
  std::vector<NodeId> copied;
  for (const auto& [writer, incarnation] : backup.writers) {
    const std::uint64_t whole = most_bytes_held(holdings, writer);
    const auto has_copy = [&](const auto& node) {
      return node.first != writer && node.second.serves && bytes_held(node.second, writer) == whole;
    };
    if (whole != 0 && std::ranges::any_of(holdings, has_copy)) copied.push_back(writer);
  }
  return copied;
}

std::vector<NodeId> sole_holders(const meta::Backup& backup, const Holdings& holdings) {
  std::set<NodeId> sole;
  for (const auto& [writer, incarnation] : backup.writers) {
    const std::uint64_t whole = most_bytes_held(holdings, writer);
    const auto has_part = [&](const auto& node) { return bytes_held(node.second, writer) == whole; };
    if (whole == 0 || std::ranges::count_if(holdings, has_part) != 1) continue;
    const auto holder = std::ranges::find_if(holdings, has_part);
    const auto could_have_it = [&](const auto& node) {
      if (node.first == holder->first || node.second.group != holder->second.group) return false;
      return node.second.serves && node.second.bytes.has_value();
    };
    if (std::ranges::any_of(holdings, could_have_it)) sole.insert(holder->first);
  }
  return {sole.begin(), sole.end()};
}

}  // namespace ndb::mgmt
