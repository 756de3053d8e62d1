#include "mgmt/load_monitor.h"

#include <cmath>
#include <set>

#include "base/first.h"

namespace ndb::mgmt {
namespace {

constexpr std::size_t kPeriodsOfLoad = 3, kMetersKept = 61;

// The traffic of one fragment at one worker, over the reports that are kept.
struct FragmentRate {
  FragmentRef ref;
  NodeId node = 0;
  wire::Traffic per_s;
  std::uint64_t periods = 0, samples = 0, key_samples = 0, thread_percent = 0;
  std::string_view key;
};

// Rounded up, so that any traffic shows.
wire::Traffic traffic_per_second(wire::Traffic traffic, std::uint64_t ms) {
  traffic.with_fields([&](auto&... n) { ((n = (n * 1000 + ms - 1) / ms), ...); });
  return traffic;
}

// Returns the whole load of the worker.
std::uint64_t add_rates(const std::deque<wire::LoadReport>& reports, const FragmentRate& blank,
                        std::vector<FragmentRate>* rates) {
  std::map<FragmentRef, FragmentRate> sums;
  wire::Traffic others;
  std::uint64_t ms = 0;
  for (const wire::LoadReport& report : reports) {
    ms += report.period_ms;
    others.add(report.others);
    for (const wire::FragmentTraffic& f : report.fragments) {
      FragmentRate& sum = sums.try_emplace({f.table, f.fragment}, blank).first->second;
      sum.per_s.add(f.traffic);
      sum.periods++;
      sum.samples += f.samples;
      if (!f.key.empty() && std::exchange(sum.key, f.key) != f.key) sum.key_samples = 0;
      sum.key_samples += f.key_samples;
    }
  }
  if (ms == 0) return 0;
  std::uint64_t load = traffic_per_second(others, ms).load();
  for (auto& [ref, sum] : sums) {
    sum.ref = ref;
    sum.per_s = traffic_per_second(sum.per_s, ms);
    load += rates->emplace_back(sum).per_s.load();
  }
  return load;
}

// The busiest sums of the rates that table_of() puts together.
template <class TableOf>
std::vector<std::pair<TableId, wire::Traffic>> busiest_tables(const std::vector<FragmentRate>& rates,
                                                              TableOf table_of) {
  std::map<TableId, wire::Traffic> sums;
  for (const FragmentRate& rate : rates) sums[table_of(rate.ref.table)].add(rate.per_s);
  std::vector<std::pair<TableId, wire::Traffic>> tables(sums.begin(), sums.end());
  keep_first(tables, view::Load::kListed, [](const auto& t) { return std::pair(~t.second.load(), t.first); });
  return tables;
}

view::Load::Heat heat_of(const meta::Table& t, const std::vector<FragmentRate>& rates) {
  view::Load::Heat heat{meta::full_name(t), std::vector<std::uint64_t>(t.distribution.groups.size())};
  for (const FragmentRate& rate : rates) {
    if (rate.ref.table == t.id && rate.ref.fragment < heat.rows_per_s.size())
      heat.rows_per_s[rate.ref.fragment] += rate.per_s.load();
  }
  return heat;
}

view::Load::Fragment fragment_load(const meta::Catalog& c, const FragmentRate& rate, std::uint64_t total,
                                   const MayRead& may_read) {
  const meta::Table& t = *c.table(rate.ref.table);
  const bool is_clustered =
      t.owner == 0 && !t.distribution_key.empty() && t.distribution_key.size() < t.primary_key.size();
  return {meta::full_name(t),
          rate.ref.fragment,
          rate.node,
          rate.per_s,
          100 * rate.per_s.load() / std::max<std::uint64_t>(total, 1),
          rate.thread_percent,
          rate.periods == kPeriodsOfLoad,
          100 * rate.key_samples / std::max<std::uint64_t>(rate.samples, 1),
          key_if_readable(c, t.id, std::string(rate.key), may_read),
          is_clustered ? alter_statement(t, "PARTITION BY KEY", t.primary_key) : ""};
}

}  // namespace

void LoadMonitor::on_message(Time now, const meta::Catalog& catalog, NodeId node, const wire::Message& m) {
  if (static_cast<wire::Type>(m.type) == wire::Type::sql_servers) {
    if (auto list = wire::read_record<wire::SqlServers>(m.body)) sql_servers_[node] = std::move(*list);
    return;
  }
  auto report = wire::read_record<wire::LoadReport>(m.body);
  if (!report) return;
  count(now, catalog, *report);
  History& history = histories_[{node, m.from}];
  history.received = now;
  if (history.meters.empty() || report->meters.at_ms > history.meters.back().at_ms)
    history.meters.push_back(report->meters);
  history.reports.push_back(std::move(*report));
  if (history.meters.size() > kMetersKept) history.meters.pop_front();
  if (history.reports.size() > kPeriodsOfLoad) history.reports.pop_front();
}

void LoadMonitor::seed(Reporter reporter, const wire::Meters& meters) {
  if (!histories_.contains(reporter)) histories_[reporter].meters.push_back(meters);
}

void LoadMonitor::count(Time now, const meta::Catalog& catalog, const wire::LoadReport& report) {
  const bool ages = std::exchange(aged_, now) / kSecond != now / kSecond;
  for (BusiestSeries* series : {&tables_, &fragments_}) {
    if (ages) series->age();
    series->add({}, report.others);
  }
  for (const wire::FragmentTraffic& f : report.fragments) {
    const meta::Table* t = catalog.table(f.table);
    tables_.add({users_table_name(catalog, f.table), ""}, f.traffic);
    fragments_.add(t == nullptr ? BusiestSeries::Name() : std::pair(meta::full_name(*t), std::to_string(f.fragment)),
                   f.traffic);
  }
}

void LoadMonitor::forget(NodeId node) {
  std::erase_if(histories_, [&](const auto& history) { return history.first.first == node; });
  sql_servers_.erase(node);
}

std::vector<wire::ClientInfo> LoadMonitor::sql_servers(const meta::Catalog& catalog) const {
  std::map<std::tuple<std::string_view, std::uint16_t, std::uint32_t>, const wire::ClientInfo*> processes;
  for (const auto& [node, servers] : sql_servers_) {
    if (catalog.node(node) == nullptr || catalog.node(node)->state != meta::NodeState::in_sync) continue;
    for (const wire::ClientInfo& s : servers.servers)
      processes.try_emplace({s.name.host, s.name.sql_port, s.name.process}, &s);
  }
  std::vector<wire::ClientInfo> all;
  all.reserve(processes.size());
  for (const auto& [name, server] : processes) all.push_back(*server);
  for (const auto& [lease, member] : catalog.sql_servers.members) {
    if (std::ranges::count(all, member.slot, &wire::ClientInfo::node) != 0) continue;
    for (wire::ClientInfo& server : all) {
      if (server.node == 0 && server.name.host == member.host && server.name.process == member.process)
        server.node = member.slot;
    }
  }
  return all;
}

std::vector<wire::ServerNote> LoadMonitor::server_notes(const meta::Catalog& catalog) const {
  std::set<wire::ServerNote> notes;
  for (const auto& [node, servers] : sql_servers_) {
    if (catalog.node(node) == nullptr || catalog.node(node)->state != meta::NodeState::in_sync) continue;
    notes.insert(servers.notes.begin(), servers.notes.end());
  }
  for (const auto& [lease, member] : catalog.sql_servers.members) {
    const meta::SqlServer& oldest = catalog.sql_servers.members.begin()->second;
    if (member.lower_case_names == oldest.lower_case_names) continue;
    notes.insert(
        {false, fmt::format("SQL servers {} and {} differ in lower_case_table_names", oldest.number, member.number)});
  }
  return {notes.begin(), notes.end()};
}

view::Usage::Thread LoadMonitor::History::thread() const {
  const wire::Meters &last = meters.back(), &before = meters.size() > 1 ? meters[meters.size() - 2] : last;
  const std::uint64_t ms = last.at_ms - before.at_ms;
  const auto percent = [&](std::uint64_t env::ThreadUse::*us, std::uint64_t most) {
    return ms == 0 ? 0 : std::min((last.thread.*us - before.thread.*us) / ms / 10, most);
  };
  const std::uint64_t user = percent(&env::ThreadUse::user_us, 100);
  return {"ldm", last.at_ms, last.thread, ms, user, percent(&env::ThreadUse::system_us, 100 - user)};
}

std::vector<view::Usage::Thread> LoadMonitor::threads(NodeId node) const {
  if (!histories_.contains({node, kControl})) return {};
  std::vector<view::Usage::Thread> threads{histories_.at({node, kControl}).thread()};
  threads.front().name = "main";
  std::set<std::uint64_t> known{threads.front().total.id};
  for (auto h = histories_.lower_bound({node, 0}); h != histories_.end() && h->first.first == node; ++h) {
    if (known.insert(h->second.meters.back().thread.id).second) threads.push_back(h->second.thread());
  }
  return threads;
}

view::Usage::Speed LoadMonitor::speed(Reporter worker, std::uint64_t wire::Meters::*bytes) const {
  view::Usage::Speed speed;
  if (!histories_.contains(worker)) return speed;
  const std::deque<wire::Meters>& meters = histories_.at(worker).meters;
  double sum = 0, squares = 0;
  for (std::size_t n = 1; n < meters.size(); n++) {
    const wire::Meters &to = meters[meters.size() - n], &from = meters[meters.size() - n - 1];
    const double rate =
        static_cast<double>(to.*bytes - from.*bytes) * 1000 / static_cast<double>(to.at_ms - from.at_ms);
    const double mean = (sum += rate) / static_cast<double>(n);
    const double variance = (squares += rate * rate) / static_cast<double>(n) - mean * mean;
    speed.mean_60 = static_cast<std::uint64_t>(mean);
    speed.deviation_60 = static_cast<std::uint64_t>(std::sqrt(std::max(variance, 0.0)));
    if (n == 1) speed.last = speed.mean_60;
    if (n <= 10) speed.mean_10 = speed.mean_60, speed.deviation_10 = speed.deviation_60;
  }
  return speed;
}

view::Load LoadMonitor::load(Time now, const meta::Catalog& c, const MayRead& may_read) const {
  view::Load load;
  std::vector<FragmentRate> rates;
  std::uint64_t total = 0;
  for (const auto& [reporter, history] : histories_) {
    const meta::Node* node = c.node(reporter.first);
    if (node == nullptr || now - history.received > Time{kPeriodsOfLoad} * limits::kStatisticsEvery) continue;
    if (reporter.second == kControl) {
      view::Load::Processors& use = load.processors.emplace_back(view::Load::Processors{node->id});
      for (const view::Usage::Thread& t : threads(node->id)) {
        use.threads++;
        use.percent += t.percent();
        use.busiest_percent = std::max(use.busiest_percent, t.percent());
      }
    } else if (node->group != kNoGroup) {
      FragmentRate blank;
      blank.node = node->id;
      blank.thread_percent = history.thread().percent();
      total += add_rates(history.reports, blank, &rates);
      load.workers++;
    }
  }
  std::erase_if(rates, [&](const FragmentRate& rate) { return users_table(c, rate.ref.table) == nullptr; });
  for (const auto& [table, per_s] : busiest_tables(rates, [&](TableId id) { return users_table(c, id)->id; }))
    load.tables.push_back({users_table_name(c, table), per_s});
  for (const auto& [table, per_s] : busiest_tables(rates, std::identity()))
    load.heat.push_back(heat_of(*c.table(table), rates));
  keep_first(rates, view::Load::kListed, [](const FragmentRate& rate) { return ~rate.per_s.load(); });
  for (const FragmentRate& rate : rates) load.fragments.push_back(fragment_load(c, rate, total, may_read));
  return load;
}

}  // namespace ndb::mgmt
