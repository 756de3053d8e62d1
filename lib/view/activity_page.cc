#include "view/activity_page.h"

#include "base/text.h"
#include "view/activity_tables.h"
#include "view/letters.h"
#include "view/numbers.h"
#include "view/svg.h"

namespace ndb::view {
namespace {

constexpr std::size_t kActivityLinesShown = 15;

void add_rest(Html& page, std::size_t lines) {
  if (lines > kActivityLinesShown) page.add("p", "There are more; 'ndb-mgm transactions' lists them.", "soft");
}

std::string heat_svg(const std::vector<Load::Heat>& tables) {
  constexpr double kNameWidth = 170, kMapWidth = 720, kRowHeight = 24, kNumberWidth = 26;
  constexpr std::size_t kNameLetters = 24;
  constexpr std::uint64_t kShades = 5;
  std::uint64_t most = 1;
  std::size_t columns = 1;
  for (const Load::Heat& t : tables) {
    columns = std::max(columns, t.rows_per_s.size());
    for (const std::uint64_t rows : t.rows_per_s) most = std::max(most, rows);
  }
  const double cell = std::clamp(kMapWidth / static_cast<double>(columns), 6.0, 60.0);
  const auto left_of = [&](std::size_t fragment) { return kNameWidth + cell * static_cast<double>(fragment); };
  Svg svg;
  svg.text(0, 16, "Fragment");
  for (std::size_t f = 0; f < columns; f += static_cast<std::size_t>(kNumberWidth / cell) + 1)
    svg.text(left_of(f) + cell / 2 - 1, 16, std::to_string(f), "soft middle");
  double y = kRowHeight;
  for (const Load::Heat& t : tables) {
    svg.text(0, y + 15, shortened(t.table, kNameLetters), "ink");
    for (std::size_t f = 0; f < t.rows_per_s.size(); f++) {
      const std::uint64_t shade = (t.rows_per_s[f] * kShades + most - 1) / most;
      svg.rectangle(left_of(f), y, cell - 2, kRowHeight - 2, shade == 0 ? "band" : fmt::format("second heat{}", shade),
                    fmt::format("fragment {}: {} rows a second", f, show_count(t.rows_per_s[f])));
    }
    y += kRowHeight;
  }
  return svg.done(left_of(columns), y, "The load of each fragment of the busiest tables", false);
}

}  // namespace

void add_waiting(Html& page, const Activity& activity) {
  constexpr std::size_t kDeepest = 4;
  const auto lines = chain_lines(activity);
  if (lines.empty()) return;
  page.add("h2", "Waiting transactions");
  for (std::size_t i = 0; i < std::min(lines.size(), kActivityLinesShown); i++)
    page.add("p", lines[i].second,
             lines[i].first == 0 ? "" : fmt::format("waits depth{}", std::min(lines[i].first, kDeepest)));
  add_rest(page, lines.size());
}

void add_traffic(Html& page, const Load& load) {
  if (load.tables.empty()) return;
  std::vector<Html::Row> rows;
  rows.reserve(load.tables.size());
  for (const auto& [name, per_s] : load.tables) {
    rows.push_back({{name, show_count(per_s.reads), show_count(per_s.writes), show_count(per_s.scanned_rows),
                     show_count(per_s.lock_waits)}});
  }
  page.add("h2", "Busiest tables").table({"Name", "#Reads/s", "#Writes/s", "#Scanned rows/s", "#Lock waits/s"}, rows);
  page.add("h2", "Load by fragment").picture(heat_svg(load.heat));
}

void add_long_running(Html& page, Activity activity) {
  const auto is_young = [](const auto& open) { return open.age_ms < 1000; };
  std::erase_if(activity.transactions, is_young);
  std::erase_if(activity.snapshots, is_young);
  activity.locks.resize(std::min(activity.locks.size(), kActivityLinesShown + 1));
  const TextRows all = open_rows(activity, false);
  if (all.empty()) return;
  std::vector<Html::Row> rows(std::min(all.size(), kActivityLinesShown));
  for (std::size_t i = 0; i < rows.size(); i++) rows[i].cells = all[i];
  page.add("h2", "Long transactions, snapshots and locks");
  page.table({"#Id", "Kind", "State", "#Age", "#Locks", "#Memory", "#Waits for", "On", "Client"}, rows);
  add_rest(page, all.size());
}

void add_sql_servers(Html& page, const ClusterStatus& status) {
  if (status.sql_servers.empty()) return;
  const auto unless_zero = [](unsigned n) { return n == 0 ? "" : std::to_string(n); };
  std::vector<Html::Row> rows;
  rows.reserve(status.sql_servers.size());
  for (const wire::ClientInfo& s : status.sql_servers) {
    rows.push_back({{s.name.host, host_of_address(s.address), unless_zero(s.name.sql_port), program_of(s.name),
                     unless_zero(s.node), s.certificate}});
  }
  page.add("h2", "SQL servers").table({"Host", "Address", "#Port", "Process", "#Node", "Certificate"}, rows);
}

}  // namespace ndb::view
