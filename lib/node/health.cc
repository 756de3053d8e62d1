#include "node/health.h"

#include <utility>

#include "node/server_desk.h"

namespace ndb::node {

void Health::step(const ServerDesk& desk) {
  due_ = limits::next_beat(context_.now);
  if (!context_.admitted()) return;
  count_stalls();
  const bool repeats = context_.now >= next_second_;
  if (repeats) next_second_ = context_.now + kSecond;
  if (repeats || generation_ != context_.catalog->generation) remember_servers();
  if (context_.catalog->feature_level >= wire::kLevelWithNodeHealth) report(desk, repeats);
}

// The node makes a step with every beat, unless its process or its host stands still.
void Health::count_stalls() {
  const Time now = context_.now;
  const Time before = std::exchange(served_at_, context_.in_sync() ? now : kNever);
  if (before != kNever && now - before >= wire::kStallMin) stalls_.push_back({now, now - before});
  while (!stalls_.empty() && now - stalls_.front().ended >= wire::kStallsRemembered) stalls_.pop_front();
}

void Health::remember_servers() {
  generation_ = context_.catalog->generation;
  if (!context_.options.remember_servers || context_.catalog->config() == nullptr) return;
  std::vector<control::Peers::Server> servers = control::Peers::servers_of(*context_.catalog->config());
  std::erase_if(servers, [](const auto& server) { return server.host.empty() || server.port == 0; });
  if (servers.empty()) return stranded_.clear();
  const auto is_named = [&](const auto& server) { return context_.plane.peers().is_named(server); };
  stranded_ = context_.options.remember_servers(servers, std::ranges::all_of(servers, is_named));
  if (std::ranges::any_of(servers, is_named)) stranded_.clear();
}

void Health::report(const ServerDesk& desk, bool repeats) {
  wire::NodeHealth health{.stalls = stalls_.size(), .stranded = stranded_, .sql_servers = desk.stranded_servers()};
  for (const Stall& stall : stalls_)
    health.longest_stall_ms =
        std::max(health.longest_stall_ms, static_cast<std::uint64_t>(stall.lasted / kMillisecond));
  const bool has_changed = std::exchange(told_, health) != health;
  if (!has_changed && health == wire::NodeHealth{}) return;
  const std::vector<env::LinkId> links = context_.plane.peers().links(wire::PeerKind::mgm);
  const bool has_new_link = std::exchange(told_links_, links) != links;
  if (!has_changed && !has_new_link && !repeats) return;
  for (const env::LinkId link : links) wire::write_record(context_.out->link(link), health);
}

}  // namespace ndb::node
