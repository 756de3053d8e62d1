#include "mgmt/health_board.h"

#include <utility>

#include "control/peers.h"
#include "mgmt/report.h"

namespace ndb::mgmt {
namespace {

constexpr Time kInTouchAfter = 2 * kSecond;      // right after a snapshot, a server may only seem to have caught up
constexpr Time kOutOfTouchAfter = 10 * kSecond;  // an election takes less

// A node that is down remembers the servers of its last generation. If the catalog has forgotten that one, it is older
// than all others.
bool has_missed_all_servers(const meta::Catalog& c, const meta::Node& n) {
  if (n.last_generation == 0 || n.last_generation == c.generation || c.config() == nullptr) return false;
  const meta::Generation* known = c.generation_of(n.last_generation);
  if (known == nullptr) known = c.generation_of(c.generation + 1 - c.generations.size());
  if (known == nullptr || known->image == nullptr) return false;
  const auto same_address = [](const auto& a, const auto& b) { return a.host == b.host && a.port == b.port; };
  const std::vector<control::Peers::Server> old = control::Peers::servers_of(*known->image);
  return std::ranges::find_first_of(old, control::Peers::servers_of(*c.config()), same_address) == old.end();
}

}  // namespace

void HealthBoard::on_report(NodeId node, Bytes body) {
  if (auto report = wire::read_record<wire::NodeHealth>(body)) reports_[node] = std::move(*report);
}

void HealthBoard::step(Time now, std::int64_t now_s, const meta::Catalog& catalog, bool is_in_touch) {
  if (now - in_touch_at_ > kOutOfTouchAfter) in_touch_since_ = kNever;
  const bool is_witness = in_touch_since_ != kNever && now - in_touch_since_ >= kInTouchAfter;
  if (is_in_touch) {
    in_touch_since_ = std::min(in_touch_since_, now);
    in_touch_at_ = now;
  }
  if (std::exchange(version_, catalog.version) == catalog.version) return;
  std::map<Stamp, Sighting> present;
  const auto keep = [&](NodeId id, std::int64_t when_s) {
    if (auto known = sightings_.extract({id, when_s})) {
      present.insert(std::move(known));
    } else {
      present.try_emplace({id, when_s}, now, is_witness ? 0 : std::max<std::int64_t>(now_s - when_s, 0));
    }
  };
  for (const auto& [id, n] : catalog.nodes) {
    if (n.failed_s != 0) keep(id, n.failed_s);
    for (const meta::Outage& outage : n.outages) keep(id, outage.when_s);
  }
  sightings_ = std::move(present);
}

std::uint64_t HealthBoard::age_s(Time now, std::int64_t now_s, Stamp stamp) const {
  const auto found = sightings_.find(stamp);
  if (found == sightings_.end()) return static_cast<std::uint64_t>(std::max<std::int64_t>(now_s - stamp.second, 0));
  return static_cast<std::uint64_t>(found->second.age_s + (now - found->second.at) / kSecond);
}

void HealthBoard::describe(Time now, const meta::Catalog& catalog, Seen* seen) const {
  std::map<std::string, std::string> sql_servers;  // every data node tells of each
  for (const auto& [id, n] : catalog.nodes) {
    if (n.type != meta::NodeType::data) continue;
    if (n.failed_s != 0) seen->failed_for_s[id] = age_s(now, seen->now_s, {id, n.failed_s});
    view::NodeStatus::Health& health = seen->health[id];
    for (const meta::Outage& outage : n.outages)
      health.outages.push_back({age_s(now, seen->now_s, {id, outage.when_s}), outage.is_crash});
    if (!seen->connected[id] && has_missed_all_servers(catalog, n))
      health.stranded = "it has been down since before it could learn of the present management servers";
    const auto report = reports_.find(id);
    if (report == reports_.end() || n.state == meta::NodeState::down) continue;
    health.stalls = report->second.stalls;
    health.longest_stall_ms = report->second.longest_stall_ms;
    health.stranded = report->second.stranded;
    for (const wire::Stranded& s : report->second.sql_servers) sql_servers[s.server] = s.reason;
  }
  for (const auto& [server, reason] : sql_servers) seen->stranded_sql_servers.push_back({server, reason});
}

}  // namespace ndb::mgmt
