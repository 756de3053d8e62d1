#include "view/spares.h"

#include "base/text.h"
#include "meta/catalog.h"
#include "view/figures.h"
#include "view/health.h"
#include "view/numbers.h"
#include "view/places.h"
#include "view/room.h"

namespace ndb::view {
namespace {

// The node must have room now, and after its next start.
std::uint64_t lasting_memory(const NodeStatus& n) {
  return std::min(n.memory_total.value_or(UINT64_MAX), n.memory_configured.value_or(UINT64_MAX));
}

// By the member that packs them best.
std::optional<std::uint64_t> bytes_of_rows(const ClusterStatus& status, const ClusterStatus::Group& g) {
  std::optional<std::uint64_t> least;
  for (const NodeId id : g.members) {
    const NodeStatus& n = *status.node(id);
    if (n.serves() && n.memory_used) least = std::min(*n.memory_used, least.value_or(UINT64_MAX));
  }
  return least;
}

// The place of one member.
class Vacancy {
 public:
  Vacancy(const ClusterStatus& status, const std::map<NodeId, Place>& places, const ClusterStatus::Group& g,
          NodeId member, std::uint64_t bytes)
      : places_(places), group_(g), living_(sound_members(status, g)), bytes_(bytes) {
    std::erase(living_, member);
  }

  Failure check(const NodeStatus& spare) const {
    const auto shares_zone = [&](NodeId id) { return places_.at(id).zone == places_.at(spare.id).zone; };
    if (std::ranges::any_of(living_, shares_zone))
      return {Error::wrong_number_of_nodes, "no spare is in a zone that its node group lacks"};
    const std::string rows = fmt::format("the rows of node group {}", group_.id);
    const RoomNeed need{.node = spare.id, .memory = lasting_memory(spare), .more = bytes_};
    if (Failure failure = judge_room(need, rows).refusal) return failure;
    if (group_.spare || 2 * bytes_ <= spare.disk_free.value_or(UINT64_MAX)) return {};
    return {Error::not_enough_disk_space,
            fmt::format("{} need {} for two checkpoints, but the disk of node {} has {} free; make room on it", rows,
                        show_bytes(2 * bytes_), spare.id, show_bytes(spare.disk_free.value_or(0)))};
  }

 private:
  const std::map<NodeId, Place>& places_;
  const ClusterStatus::Group& group_;
  std::vector<NodeId> living_;
  std::uint64_t bytes_;
};

bool is_about_zones(const Failure& why) { return why.error == Error::wrong_number_of_nodes; }

// A lack of room tells the operator more than a wrong zone.
void keep_best_reason(Failure* kept, const Failure& why) {
  if (!*kept || is_about_zones(*kept)) *kept = why;
}

// `reasons`: by spare, with an empty one as soon as it fits somewhere. Returns why none fits here.
Failure try_spares(const ClusterStatus& status, const Vacancy& vacancy, std::map<NodeId, Failure>* reasons) {
  Failure lack;
  bool is_filled = false;
  for (const NodeStatus& spare : status.nodes) {
    if (!is_ready_spare(spare)) continue;
    const Failure why = vacancy.check(spare);
    Failure& kept = reasons->try_emplace(spare.id, why).first->second;
    if (!why) {
      kept = {};
      is_filled = true;
      continue;
    }
    if (kept) keep_best_reason(&kept, why);
    keep_best_reason(&lack, why);
  }
  return is_filled ? Failure{} : lack;
}

void add_cover_findings(const ClusterStatus& status, std::vector<Finding>* found) {
  const SpareCover cover = spare_cover(status);
  for (const auto& [id, why] : cover.useless) {
    const std::string reason = is_about_zones(why) ? "it shares a zone with members that would stay" : why.sentence();
    found->push_back(
        {Severity::warning, id, fmt::format("spare {} could not step in for any member: {}", id, reason), {}});
  }
  if (std::ssize(cover.useless) == std::ranges::count_if(status.nodes, is_ready_spare)) return;
  for (const auto& [id, gap] : cover.gaps) {
    found->push_back(
        {gap.is_serious ? Severity::warning : Severity::info, 0,
         fmt::format("no spare could step in for {} of node group {}: {}", node_list(gap.members), id,
                     is_about_zones(gap.why) ? "none is in a zone that the other members lack" : gap.why.sentence()),
         "", true});
  }
}

}  // namespace

bool is_ready_spare(const NodeStatus& node) { return node.spare && !node.group && node.serves() && !node.stopping; }

Result<NodeId> choose_spare(const ClusterStatus& status, const NodeStatus& member, std::uint64_t bytes) {
  const ClusterStatus::Group& g = *status.group(member.group.value_or(kNoGroup));
  if (sound_members(status, g).empty()) return {Error::all_nodes_dead, "no member of its node group is in sync"};
  if (g.members.size() >= meta::kMembersMax) return {Error::wrong_number_of_nodes, "its node group is full"};
  const std::map<NodeId, Place> places = places_in(status);
  const Vacancy vacancy(status, places, g, member.id, bytes);
  std::uint64_t capacity = UINT64_MAX;
  for (const NodeId id : g.members) capacity = std::min(capacity, lasting_memory(*status.node(id)));
  Failure lack{Error::wrong_number_of_nodes, "no spare is left"};
  std::vector<std::tuple<bool, std::uint64_t, std::uint64_t, NodeId>> suitable;
  for (const NodeStatus& spare : status.nodes) {
    if (!is_ready_spare(spare)) continue;
    if (const Failure why = vacancy.check(spare)) {
      keep_best_reason(&lack, why);
      continue;
    }
    const std::uint64_t memory = lasting_memory(spare);
    suitable.emplace_back(is_unstable(spare), capacity - std::min(capacity, memory), memory, spare.id);
  }
  if (suitable.empty()) return lack;
  return std::get<3>(std::ranges::min(suitable));
}

SpareCover spare_cover(const ClusterStatus& status) {
  SpareCover cover;
  if (std::ranges::none_of(status.nodes, is_ready_spare)) return cover;
  const std::map<NodeId, Place> places = places_in(status);
  bool has_judged_all = true;
  for (const ClusterStatus::Group& g : status.groups) {
    const std::optional<std::uint64_t> bytes = bytes_of_rows(status, g);
    if (!bytes || !g.entering.empty() || !g.leaving.empty()) {
      has_judged_all = false;
      continue;
    }
    for (const NodeId id : g.members) {
      const Failure lack = try_spares(status, Vacancy(status, places, g, id, *bytes), &cover.useless);
      if (!lack) continue;
      SpareCover::Gap& gap = cover.gaps[g.id];
      gap.members.push_back(id);
      keep_best_reason(&gap.why, lack);
      gap.is_serious = !is_about_zones(gap.why) || gap.members.size() == g.members.size();
    }
  }
  std::erase_if(cover.useless, [&](const auto& spare) { return !spare.second || !has_judged_all; });
  return cover;
}

void add_spare_findings(const ClusterStatus& status, std::vector<Finding>* found) {
  add_cover_findings(status, found);
  for (const NodeStatus& n : status.nodes) {
    const NodeStatus* failed = n.group ? status.node(n.replaces) : nullptr;
    if (failed == nullptr || !failed->spare) continue;
    found->push_back({Severity::info, n.id,
                      fmt::format("spare {} has stepped in for node {} in node group {}", n.id, failed->id, *n.group),
                      fmt::format("node {} is a spare whenever it runs", failed->id), true});
  }
  if (std::ranges::none_of(status.nodes, &NodeStatus::spare) || std::ranges::any_of(status.nodes, is_ready_spare))
    return;
  found->push_back({Severity::warning, 0, "no spare is left", "start one, or add a data node with Spare=true"});
}

}  // namespace ndb::view
