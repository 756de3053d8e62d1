#include "replay/room_watch.h"

#include <algorithm>

#include "admin/reorganise.h"
#include "admin/status.h"
#include "env/limits.h"
#include "os/files.h"
#include "view/placement.h"
#include "view/status.h"

namespace ndb::restore {

namespace {

std::uint64_t in_proportion(std::uint64_t bytes, std::uint64_t part, std::uint64_t whole) {
  return static_cast<std::uint64_t>(static_cast<double>(bytes) * static_cast<double>(part) /
                                    static_cast<double>(whole + 1));
}

}  // namespace

std::map<NodeId, RoomWatch::Node> RoomWatch::read_nodes() {
  const auto reply = tool_.ask("ndb status", {{"fresh", "1"}});
  if (!reply) return {};
  const auto status = view::parse_status(reply->bulk);
  if (!status) return {};
  std::map<NodeId, Node> nodes;
  for (const view::NodeStatus& n : status->nodes) {
    const view::ClusterStatus::Group* group = status->group(n.group.value_or(kNoGroup));
    if (group == nullptr || group->drained || !n.serves() || n.memory_total.value_or(0) == 0) continue;
    nodes[n.id] = {group->id, n.memory_total.value_or(0), n.memory_used.value_or(0)};
  }
  return nodes;
}

view::RoomVerdict RoomWatch::judge(std::uint64_t shared_bytes, std::uint64_t replicated_bytes) {
  const std::map<NodeId, Node> nodes = read_nodes();
  std::map<GroupId, std::uint64_t> weights;
  for (const auto& [id, node] : nodes) {
    std::uint64_t& least = weights.try_emplace(node.group, node.memory).first->second;
    least = std::min(least, node.memory);
  }
  std::uint64_t all = 0;
  for (const auto& [group, weight] : weights) all += weight;
  view::RoomVerdict worst;
  for (const auto& [id, node] : nodes) {
    const std::uint64_t more = in_proportion(shared_bytes, weights[node.group], all) + replicated_bytes;
    view::RoomVerdict verdict = view::judge_room({id, node.memory, node.used, more, more / 8}, "the rows");
    if (verdict.refusal) return {.refusal = {Error::memory_full, verdict.refusal.text}};
    if (worst.warning.empty()) worst = std::move(verdict);
  }
  return worst;
}

bool RoomWatch::add_row(std::uint64_t image_bytes) {
  constexpr std::uint64_t kBesideImage = 64;
  sent_ += image_bytes;
  until_look_ -= std::min(until_look_, image_bytes + kBesideImage);
  return expected_ != 0 && until_look_ == 0;
}

// The backup's tables may have been placed by size, which a new table is not.
Failure RoomWatch::look() {
  constexpr Time kFreedWithin = 10 * kSecond;  // the nodes compact their memory after a job
  Failure refusal = judge_rest();
  if (!refusal || !even_out()) return refusal;
  const Time deadline = os::monotonic_now() + kFreedWithin;
  for (std::uint64_t version = 0; refusal && os::monotonic_now() < deadline; refusal = judge_rest())
    version = tool_.wait_for_change(version, 100 * kMillisecond);
  return refusal;
}

// Rows of others move only when an operator asks for it.
bool RoomWatch::even_out() {
  for (const auto& [id, node] : read_nodes()) {
    const auto before = used_before_.find(id);
    if (before == used_before_.end() || before->second > limits::headroom_bytes(node.memory)) return false;
  }
  const auto status = admin::read_status(tool_);
  if (!status || status->job != 0 || view::fuller_groups(*status).empty()) return false;
  const auto request = [&] {
    return tool_.change("ndb start reorg", {{"all", "1"}, {"drain", view::drained_groups(*status)}}, {});
  };
  const auto answer = request();
  if (!answer) return false;
  const admin::ReorgStart start = admin::ReorgStart::of(*answer);
  if (start.job == 0) return false;
  tool_.note("one node group is nearly full; evening out the restored rows");
  const auto job = admin::await_placement(tool_, start, request, 0, [] { return false; });
  return job && job->state == "done";
}

// The remaining rows are taken to fill each node as the earlier ones did.
Failure RoomWatch::judge_rest() {
  constexpr std::uint64_t kLookBytesMax = std::uint64_t{64} << 20;
  until_look_ = kLookBytesMax;
  for (const auto& [id, node] : read_nodes()) {
    const std::uint64_t limit = limits::bytes_for_rows(node.memory), headroom = limits::headroom_bytes(node.memory);
    const std::uint64_t free = limit - std::min(limit, node.used);
    until_look_ = std::min(until_look_, std::max(free, headroom) / 4);
    const std::uint64_t before = used_before_.try_emplace(id, node.used).first->second;
    if (free > 2 * headroom || node.used < before + headroom / 2) continue;
    const std::uint64_t more = in_proportion(node.used - before, expected_ - std::min(expected_, sent_), sent_);
    const Failure refusal =
        view::judge_room({id, node.memory, node.used, more, more / 8}, "the remaining rows").refusal;
    if (refusal) return {Error::memory_full, refusal.text};
  }
  return {};
}

}  // namespace ndb::restore
