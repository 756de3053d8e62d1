// Whole zones fail, one after the other. meta::Layout must have named those that stop the cluster.
#include "meta/layout.h"
#include "sim/keeper.h"
#include "view/status.h"

namespace ndb::simtest {
namespace {

constexpr Time kZoneFailover = 20 * kSecond, kVotesReturn = 15 * kSecond;

sim::ClusterSettings settings_with_zones(std::uint64_t seed) {
  Prng prng(seed ^ 0x7a6f6e65U);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  s.replicas = std::max(s.replicas, 2U);
  s.diskless = s.full_disks = false;
  s.read_faults = 0;
  const std::uint64_t zones = prng.chance(0.7) ? 3 : prng.between(2, 4);
  const bool is_planned = prng.chance(0.6);
  for (std::uint32_t p = 0; p < s.management + s.groups * s.replicas; p++)
    s.zones.push_back(
        static_cast<std::uint32_t>(1 + (is_planned && p >= s.management ? p % zones : prng.below(zones))));
  return s;
}

class ZoneFailures {
 public:
  ZoneFailures(ClusterRun& run, const Rows& rows) : run_(run), rows_(rows), zones_(run.cluster.settings().zones) {
    for (std::size_t i = 0; zones_.size() <= run.cluster.data().back(); i++)
      zones_.push_back(zones_[i]);  // spare nodes
  }

  void fail_one() {
    run_.world.run_for(kVotesReturn);
    const std::uint32_t zone = zones_.at(run_.prng.below(zones_.size()));
    const std::set<NodeId> votes = voters();
    const bool is_needed = is_single_point(zone, votes);
    const bool may_go_on = !is_needed || holds_just_half(zone, votes);
    const bool has_three = std::set(zones_.begin(), zones_.end()).size() >= 3;
    if (has_three && is_needed != is_single_point(zone, {}))
      return run_.world.fail(fmt::format("zone {} has too many votes: {}", zone, run_.cluster.describe()));
    strike(zone);
    run_.world.run_for(2 * kSecond);
    const std::uint64_t enough = rows_.acked + 20;
    const bool goes_on = run_.world.run_until([&] { return rows_.acked >= enough; }, kZoneFailover);
    if (goes_on ? !may_go_on : !is_needed) {
      return run_.world.fail(fmt::format("without zone {}, the cluster {}: {}", zone, is_needed ? "goes on" : "stops",
                                         run_.cluster.describe()));
    }
    survived_ += goes_on ? 1 : 0;
    heal();
  }
  int survived() const { return survived_; }

 private:
  std::set<NodeId> voters() {
    std::set<NodeId> all;
    const auto status = view::parse_status(run_.ask({"ndb status", {}, {}, false, {}, {}}).bulk);
    for (const view::NodeStatus& n : status ? status->nodes : std::vector<view::NodeStatus>()) {
      if (n.vote) all.insert(n.id);
    }
    return all;
  }

  bool is_single_point(std::uint32_t zone, const std::set<NodeId>& voters) const {
    const auto points = meta::Layout::of(*run_.cluster.newest()).single_points(voters);
    return std::ranges::count(points, fmt::format("zone {}", zone), &meta::SinglePoint::place) != 0;
  }

  // The zone has no whole node group, and exactly half of the votes. A leader elsewhere may then demote a dead voter
  // before it steps down, which gives the others a majority.
  bool holds_just_half(std::uint32_t zone, const std::set<NodeId>& voters) const {
    const auto points = meta::Layout::of(*run_.cluster.newest()).single_points(voters);
    const auto point = std::ranges::find(points, fmt::format("zone {}", zone), &meta::SinglePoint::place);
    if (point == points.end() || !point->groups.empty()) return false;
    return 2 * std::ranges::count_if(point->nodes, [&](NodeId id) { return voters.contains(id); }) ==
           std::ssize(voters);
  }

  void strike(std::uint32_t zone) {
    const auto is_inside = [&](sim::ProcessId p) { return p < zones_.size() && zones_[p] == zone; };
    const bool is_cut_off = run_.prng.chance(0.5), loses_power = run_.prng.chance(0.5);
    run_.world.remark(fmt::format("zone {} {}", zone, is_cut_off ? "is cut off" : "crashes"));
    for (sim::ProcessId p = 0; p < zones_.size(); p++) {
      if (!is_inside(p)) continue;
      if (!is_cut_off) run_.world.kill(p, loses_power);
      for (sim::ProcessId other = 0; is_cut_off && other < run_.world.processes(); other++) {
        if (is_inside(other)) continue;
        run_.world.network().cut(p, other);
        run_.world.network().cut(other, p);
      }
    }
  }

  void heal() {
    run_.world.network().heal_all();
    for (sim::ProcessId p = 0; p < zones_.size(); p++) run_.world.start(p);
    if (!run_.world.run_until([&] { return run_.cluster.healthy(); }, 3 * kRecoveryLimit))
      run_.world.fail("the zone does not return: " + run_.cluster.describe());
  }

  ClusterRun& run_;
  const Rows& rows_;
  std::vector<std::uint32_t> zones_;  // by process
  int survived_ = 0;
};

}  // namespace

Verdict run_zones(std::uint64_t seed) {
  ClusterRun run(seed, settings_with_zones(seed));
  Rows rows(run);
  rows.durable = true;
  if (!run.begin()) return run.verdict("");
  Keeper keeper(rows, seed, 1, 100, 2, 200 * kMillisecond);
  run.world.start(run.cluster.add_client(keeper, kClientLimit));
  ZoneFailures failures(run, rows);
  for (int n = 0; n < 3 && !run.world.failed(); n++) failures.fail_one();
  run.calm([&] { return keeper.is_idle(); });
  check_rows(run, rows);
  return run.verdict(fmt::format("{} of 3 losses survived", failures.survived()));
}

}  // namespace ndb::simtest
