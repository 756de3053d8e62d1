#include "control/slow_disks.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/probe.h"

namespace ndb::control {

namespace {

constexpr Time kSlowerBy = 5;
constexpr Time kSpeedLasts = 5 * wire::kDiskSpeedBeat / 2;
constexpr Time kScoreToName = 20 * kSecond;
constexpr Time kFirstProbation = 20 * kSecond;
constexpr Time kLongestProbation = 1800 * kSecond;
constexpr Time kProbationGrowth = 4;
constexpr Time kRelapseWithin = 3600 * kSecond;
constexpr Time kCostOfSlowProbe = 4;  // in good ones

// A cluster that restarts from its disks may need those of all members.
bool may_be_needed_for_restart(const meta::Catalog& catalog, GroupId id) {
  if (has_lost_group(catalog)) return true;
  const meta::Group* group = catalog.group(id);
  if (group == nullptr) return false;
  return std::ranges::none_of(group->members,
                              [&](NodeId member) { return catalog.node(member)->state == meta::NodeState::in_sync; });
}

bool is_lasting_member(const meta::Catalog& catalog, const meta::Node& node) {
  const meta::Group* group = catalog.group(node.group);
  if (group == nullptr || node.state != meta::NodeState::in_sync) return false;
  const auto passage = group->passages.find(node.id);
  return passage == group->passages.end() || passage->second != meta::Passage::leaving;
}

}  // namespace

wire::DiskVerdict SlowDisks::judge(Time now, const meta::Catalog& catalog, NodeId id, const wire::DiskSpeed& speed) {
  const meta::Node* node = catalog.node(id);
  if (node == nullptr || node->incarnation != speed.incarnation) return {};
  Record& record = records_[id];
  const Time passed = std::min(now - std::exchange(record.received, now), kSpeedLasts);
  const bool is_in_sync = node->state == meta::NodeState::in_sync;
  take(record, speed, is_in_sync);
  const Comparison comparison = compare(now, catalog, *node);
  if (record.is_out) {
    serve_probation(record, passed, comparison);
  } else if (is_in_sync) {
    keep_score(record, passed, comparison);
  }
  const bool is_needed = is_in_sync ? !comparison.is_in_group : may_be_needed_for_restart(catalog, node->group);
  if (record.is_out && (is_needed || timeout_ == kNever)) end_probation(record);
  const bool is_due = is_in_sync && record.score >= timeout_ && comparison.is_in_group;
  return {.is_slow = record.is_named || record.is_out,
          .must_be_out = record.is_out || is_due,
          .peer = comparison.peer,
          .peer_sync_us = comparison.peer_sync_us,
          .must_probe = has_suspect(now)};
}

bool SlowDisks::has_suspect(Time now) const {
  return std::ranges::any_of(records_ | std::views::values, [&](const Record& record) {
    return now - record.received <= kSpeedLasts && (record.score > 0 || record.is_out);
  });
}

void SlowDisks::take(Record& record, const wire::DiskSpeed& speed, bool is_in_sync) const {
  const wire::DiskSpeed before = std::exchange(record.speed, speed);
  const bool has_obeyed = !is_in_sync && record.score >= timeout_;
  const bool has_just_left = speed.has_left && !before.has_left;  // perhaps by the verdict of another leader
  if (!record.is_out && (has_obeyed || has_just_left)) begin_probation(record);
  if (!is_in_sync) record.score = 0;
  if (record.is_out && speed.incarnation != before.incarnation)  // it may have a new disk
    record.probation = record.probation_left = kFirstProbation;
}

// With the fastest sound member of its group; without one, of any group. A node that was replaced while it was out
// could step in for any member, so all groups count as its own.
SlowDisks::Comparison SlowDisks::compare(Time now, const meta::Catalog& catalog, const meta::Node& node) const {
  const auto rank = [](const Comparison& c) { return std::tuple(c.peer == 0, !c.is_in_group, c.peer_sync_us); };
  const bool was_replaced = node.group == kNoGroup && records_.at(node.id).is_out;
  Comparison best;
  for (const auto& [id, other] : records_) {
    const meta::Node* peer = catalog.node(id);
    if (id == node.id || peer == nullptr || !is_lasting_member(catalog, *peer)) continue;
    if (peer->incarnation != other.speed.incarnation || now - other.received > kSpeedLasts) continue;
    if (!other.speed.is_sound || other.speed.sync_us == 0) continue;
    const Comparison candidate{
        .peer = id, .peer_sync_us = other.speed.sync_us, .is_in_group = was_replaced || peer->group == node.group};
    if (rank(candidate) < rank(best)) best = candidate;
  }
  const Time limit = std::max(wire::kSlowSync, kSlowerBy * best.peer_sync_us * kMicrosecond);
  if (node.group == kNoGroup && !was_replaced) return best;
  best.is_slow = best.peer != 0 && records_.at(node.id).speed.sync_us * kMicrosecond >= limit;
  return best;
}

// A peer that has just returned takes over only if it stays sound for the rest of the timeout.
void SlowDisks::keep_score(Record& record, Time passed, const Comparison& comparison) const {
  const Time to_name = std::min(kScoreToName, timeout_ / 2);
  const bool may_leave = comparison.is_in_group && timeout_ != kNever;
  const Time most = may_leave ? timeout_ + to_name / 2 : to_name;  // a single good sync does not cancel its stop
  record.score = std::clamp(record.score + (comparison.is_slow ? passed : -passed), Time{0}, most);
  record.is_named = record.score >= to_name || (record.is_named && record.score >= to_name / 2);
}

void SlowDisks::begin_probation(Record& record) {
  const bool is_relapse = record.probation != 0 && record.received - record.returned < kRelapseWithin;
  if (is_relapse) NDB_PROBE("control.slow_disk_relapses");
  record.probation = is_relapse ? std::min(kProbationGrowth * record.probation, kLongestProbation) : kFirstProbation;
  record.probation_left = record.probation;
  record.is_out = true;
}

void SlowDisks::serve_probation(Record& record, Time passed, const Comparison& comparison) {
  if (record.speed.sync_us == 0) return;
  if (comparison.is_in_group && comparison.is_slow) {
    record.probation_left = std::min(record.probation_left + kCostOfSlowProbe * passed, record.probation);
    return;
  }
  // Its relapses count for nothing when its peers are no better off.
  const bool peers_are_well = comparison.is_in_group && comparison.peer_sync_us * kMicrosecond < wire::kSlowSync;
  record.probation_left -= peers_are_well ? passed : passed * (record.probation / kFirstProbation);
  if (record.probation_left <= 0) end_probation(record);
}

void SlowDisks::end_probation(Record& record) {
  record.is_out = false;
  record.is_named = false;
  record.score = 0;
  record.returned = record.received;
}

}  // namespace ndb::control
