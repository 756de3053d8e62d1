#include "status.h"

#include "connections.h"
#include "guard.h"
#include "log_thread.h"
#include "membership.h"
#include "settings.h"
#include "statistics.h"

namespace ndb::mariadb {
namespace {

bool can_serve() {
  return connections().in_contact() && membership().is_current() && membership().unreachable_node() == 0;
}

std::vector<std::pair<const char*, std::uint64_t>> status_figures() {
  const Connections::Pool pool = connections().all();
  client::ClientCounts sum;
  for (const auto& cluster : pool) {
    const client::ClientCounts counts = cluster->counts();
    sum.sent += counts.sent + counts.scan_waits;
    sum.leased_reads += counts.leased_reads;
    sum.retries += counts.retries;
    sum.catalog_answers += counts.catalog_answers;
    sum.links_lost += counts.links_lost;
  }
  return {{"batched_reads", counters.batched_reads},
          {"binlog_epoch", log_thread().epoch()},
          {"binlog_lag_ms", log_thread().lag_ms()},
          {"cached_reads", sum.leased_reads},
          {"catalog_checks", sum.catalog_answers},
          {"connected", can_serve() ? 1 : 0},
          {"connections", pool.size()},
          {"links_lost", sum.links_lost},
          {"pushed_aggregates", counters.pushed_aggregates},
          {"pushed_conditions", counters.pushed_conditions},
          {"repeated_requests", sum.retries},
          {"repeated_statements", counters.repeated_statements},
          {"round_trips", sum.sent},
          {"scans", counters.scans},
          {"server_number", membership().number()}};
}

// Under NDB's names: proxies compare the last two.
std::vector<std::pair<const char*, std::uint64_t>> health_figures() {
  const auto cluster = connections().get();
  const auto catalog = cluster ? (*cluster)->catalog() : std::make_shared<const meta::Catalog>();
  const auto data_nodes = std::ranges::count_if(catalog->nodes, [](const auto& entry) {
    const meta::Node& n = entry.second;
    return n.type == meta::NodeType::data && !n.disabled;
  });
  const bool serves = cluster && can_serve();
  return {{"cluster_node_id", cluster ? (*cluster)->options().node : 0},
          {"config_generation", catalog->generation},
          {"number_of_data_nodes", data_nodes},
          {"number_of_ready_data_nodes", serves ? (*cluster)->serving_nodes() : 0}};
}

int show_figures(THD* thd, st_mysql_show_var* variable, void*, system_status_var*, enum_var_type) {
  decltype(status_figures()) figures;
  contain([&] {
    figures = status_figures();
    std::ranges::copy(health_figures(), std::back_inserter(figures));
    std::ranges::sort(figures, {}, [](const auto& figure) { return std::string_view(figure.first); });
  });
  auto* list = static_cast<st_mysql_show_var*>(thd_calloc(thd, (figures.size() + 1) * sizeof(st_mysql_show_var)));
  for (std::size_t i = 0; list != nullptr && i < figures.size(); i++)
    list[i] = {figures[i].first, thd->memdup(&figures[i].second, sizeof(std::uint64_t)), SHOW_ULONGLONG};
  *variable = {variable->name, list, list == nullptr ? SHOW_UNDEF : SHOW_ARRAY};
  return 0;
}

}  // namespace

st_mysql_show_var status_variables[] = {{"Ndb", reinterpret_cast<void*>(show_figures), SHOW_FUNC},
                                        {nullptr, nullptr, SHOW_UNDEF}};

bool show_status(handlerton*, THD* thd, stat_print_fn* print, ha_stat_type type) {
  if (type != HA_ENGINE_STATUS) return false;
  const auto row = [&](std::string_view name, const std::string& text) {
    return print(thd, STRING_WITH_LEN("ndbcluster"), name.data(), name.size(), text.data(), text.size());
  };
  const std::string trouble = connections().in_contact() ? membership().trouble() : connections().trouble();
  bool failed =
      row("connection", fmt::format("{}: {}", settings::connectstring(), trouble.empty() ? "connected" : trouble));
  for (const auto& [name, value] : status_figures()) failed = failed || row(name, std::to_string(value));
  return failed;
}

}  // namespace ndb::mariadb
