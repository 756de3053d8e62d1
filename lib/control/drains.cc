#include "control/drains.h"

#include "base/text.h"

namespace ndb::control {
namespace {

constexpr Time kWishLasts = kSecond;
constexpr Time kJobIsStalled = kSecond;
constexpr Time kDrainLook = 10 * kMillisecond;

std::string key_of_drain(const meta::Command& command) {
  Writer key;
  encode(key, meta::Command{{}, 0, command.body});
  return std::string(key.view());
}

}  // namespace

bool Drains::admit(Time now, const meta::Command& command) {
  const auto catalog = member_.catalog();
  if (timeout_ == 0) return true;
  follow_catalog(now);
  auto found = wanted_.empty() ? wanted_.end() : wanted_.find(key_of_drain(command));
  if (found == wanted_.end()) {
    std::optional<meta::Disruption> disruption = disruption_by(command, *catalog);
    if (!disruption) return true;
    found = wanted_.emplace(key_of_drain(command),
                            Wanted{command, Drain(++last_id_, std::move(*disruption), now), catalog->view});
  }
  found->second.asked = now;
  return found->second.drain.is_granted();
}

void Drains::watch_job(Time now, const meta::Job& job, std::uint64_t rows) {
  if (timeout_ == 0 || job.pace.paused) return;
  WatchedJob& watched = jobs_[job.id];
  if (watched.order == 0 || watched.rows != rows) watched = {++last_id_, rows, now};
  watched.asked = now;
}

std::vector<wire::DrainOrder> Drains::orders_of_stalled_jobs(Time now) {
  const auto catalog = member_.catalog();
  std::erase_if(jobs_,
                [&](const auto& j) { return now - j.second.asked > kWishLasts || !catalog->jobs.contains(j.first); });
  std::vector<wire::DrainOrder> orders;
  for (const auto& [id, watched] : jobs_) {
    const Time stalled_for = watched.asked - watched.progressed;
    if (stalled_for < kJobIsStalled) continue;
    const meta::Job& job = catalog->jobs.at(id);
    wire::DrainOrder order{.id = watched.order, .work = fmt::format("job {}", id)};
    order.scope.tables = job.alters() ? std::vector{job.table} : std::vector(job.tables.begin(), job.tables.end());
    std::ranges::sort(order.scope.tables);
    const bool is_patient = job.alters() && !job.directories.empty();
    if (stalled_for >= timeout_ && !is_patient) order.age_limit = timeout_;
    orders.push_back(std::move(order));
  }
  return orders;
}

// If the scope has changed, the next call of admit() begins another drain.
void Drains::follow_catalog(Time now) {
  const auto catalog = member_.catalog();
  for (auto next = wanted_.upper_bound(""); next != wanted_.end();) {
    const auto entry = next++;
    Wanted& wanted = entry->second;
    if (std::exchange(wanted.view, catalog->view) == catalog->view) continue;
    const std::optional<meta::Disruption> left = disruption_by(wanted.command, *catalog);
    if (left && left->scope.tables == wanted.drain.order().scope.tables) continue;
    wanted.drain.finish(catalog->view);
    wanted.asked = now;
    auto finished = wanted_.extract(entry);
    finished.key().clear();
    wanted_.insert(std::move(finished));
  }
}

void Drains::on_reports(Time now, NodeId from, const wire::DrainReports& reports) {
  heard_[from] = now;
  for (auto& [key, wanted] : wanted_) {
    const auto report = std::ranges::find(reports.items, wanted.drain.order().id, &wire::DrainReport::id);
    if (report != reports.items.end()) wanted.reports[from] = *report;
  }
}

// A node that is cut off or silent will lose its transactions anyway.
std::optional<wire::DrainReport> Drains::sum_of_reports(Time now, const Wanted& wanted) const {
  const auto catalog = member_.catalog();
  wire::DrainReport sum;
  for (const auto& [id, node] : catalog->nodes) {
    if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    if (id != peers_.self().node && peers_.link_of(id) == 0) continue;
    const Time heard = std::max(heard_.contains(id) ? heard_.at(id) : 0, wanted.drain.began());
    if (now - heard > catalog->longest_silence() + kSecond) continue;
    const auto report = wanted.reports.find(id);
    if (report == wanted.reports.end() || report->second.round != wanted.drain.order().round) return std::nullopt;
    sum.add(report->second);
  }
  return sum;
}

std::optional<wire::DrainOrders> Drains::step(Time now, env::Outbox& out) {
  follow_catalog(now);
  std::erase_if(wanted_, [&](const auto& entry) {
    const Wanted& wanted = entry.second;
    return now - wanted.asked > (wanted.drain.is_granted() ? wire::kDrainOrderLasts : kWishLasts);
  });
  std::vector<wire::DrainOrder> orders = orders_of_stalled_jobs(now);
  for (auto& [key, wanted] : wanted_) {
    if (!key.empty()) {
      const bool was_granted = wanted.drain.is_granted();
      wanted.drain.step(now, timeout_, sum_of_reports(now, wanted));
      out.wake_at(wanted.drain.is_granted() != was_granted ? now : now + kDrainLook);
    }
    orders.push_back(wanted.drain.order());
  }
  std::erase_if(wanted_, [](const auto& entry) { return entry.first.empty(); });
  if (orders == sent_ && (orders.empty() || now < sent_at_ + wire::kDrainBeat)) return std::nullopt;
  sent_ = orders;
  std::erase_if(sent_, [](const wire::DrainOrder& order) { return order.done_in != 0; });
  sent_at_ = now;
  return wire::DrainOrders{std::move(orders)};
}

}  // namespace ndb::control
