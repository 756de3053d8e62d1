#include "view/status_page.h"

#include <algorithm>
#include <span>

#include "base/text.h"
#include "view/activity_page.h"
#include "view/activity_tables.h"
#include "view/figures.h"
#include "view/html.h"
#include "view/letters.h"
#include "view/load_charts.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

constexpr std::size_t kMessageLetters = 300;  // of an event, or of the reason why a backup has failed

std::string count_cell(const std::optional<std::uint64_t>& n) { return n ? show_count(*n) : ""; }
std::string latency_cell(const std::optional<std::uint64_t>& us) { return us && *us != 0 ? show_us(*us) : ""; }
std::string_view class_of(Severity s) { return s == Severity::info ? "" : name_of(s); }

std::string ago(std::int64_t seconds) {
  constexpr std::int64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  if (seconds < 2 * kMinute) return fmt::format("{} s ago", std::max<std::int64_t>(seconds, 0));
  if (seconds < 2 * kHour) return fmt::format("{} min ago", seconds / kMinute);
  return seconds < 2 * kDay ? fmt::format("{} h ago", seconds / kHour) : fmt::format("{} days ago", seconds / kDay);
}

void add_summary(Html& page, const StatusPage& p) {
  const std::vector<Finding> found = findings(p.status, p.jobs);
  if (found.empty() || found[0].severity == Severity::info)
    page.add("p", "All is well: every row can be read, and every node is there.");
  for (const Finding& f : found)
    page.add("p", f.sentence + (f.advice.empty() ? "" : "; " + f.advice), class_of(f.severity));
  page.add("p",
           fmt::format("{} rows, configuration {}, answered by node {}", show_count(cluster_totals(p.status).rows),
                       p.status.generation, p.status.answering),
           "soft");
}

std::string_view class_of(const NodeStatus& n) {
  if (n.serves()) return "";
  if (n.disabled) return "soft";
  return n.state == "joining" || n.state == "not_started" ? "warning" : "critical";
}

std::string processor_cell(const Load& load, NodeId node) {
  const auto use = std::ranges::find(load.processors, node, &Load::Processors::node);
  if (use == load.processors.end()) return "";
  return fmt::format("{} %", use->percent) + (use->threads == 1 ? "" : fmt::format(" of {}", 100 * use->threads));
}

void add_last_deadlocks(Html& page, const StatusPage& p) {
  std::vector<Html::Row> rows;
  for (const Activity::Deadlock& d : p.status.activity.deadlocks)
    rows.push_back({{ago(p.now_s - static_cast<std::int64_t>(d.when_s)), deadlock_sentence(p.status.activity, d)}});
  if (!rows.empty()) page.add("h2", "Last deadlocks").table({"#When", "Transactions"}, rows);
}

void add_data_nodes(Html& page, const ClusterStatus& s) {
  std::vector<Html::Row> rows;
  for (const NodeStatus& n : s.nodes) {
    if (!n.data()) continue;
    const auto memory = memory_percent(n);
    rows.push_back(
        {{std::to_string(n.id), n.host, n.group ? std::to_string(*n.group) : "",
          node_condition(n) + (n.doing.empty() || !n.connected ? "" : ", " + n.doing), count_cell(n.rows),
          memory ? fmt::format("{} %", *memory) : "", count_cell(n.reads_per_s), count_cell(n.writes_per_s),
          latency_cell(n.read_p99_us), latency_cell(n.transaction_p99_us), processor_cell(s.activity.load, n.id)},
         class_of(n)});
  }
  page.add("h2", "Data nodes");
  page.table({"#Node", "Host", "#Group", "State", "#Primary rows", "#Memory", "#Reads/s", "#Writes/s", "#p99 of reads",
              "#p99 of transactions", "#CPU"},
             rows);
}

void add_management_servers(Html& page, const ClusterStatus& s) {
  std::vector<Html::Row> rows;
  for (const NodeStatus& n : s.nodes) {
    if (n.type != "mgm") continue;
    std::string state = n.connected ? "runs" : "down";
    if (n.id == s.leader) state += ", leader";
    rows.push_back({{std::to_string(n.id), n.host.empty() ? n.address : n.host, state}, n.connected ? "" : "critical"});
  }
  page.add("h2", "Management servers").table({"#Node", "Host", "State"}, rows);
}

void add_tables(Html& page, const std::vector<StatusPage::Table>& tables) {
  page.add("h2", "Tables");
  if (tables.empty()) {
    page.add("p", "There are no tables.", "soft");
    return;
  }
  std::vector<const StatusPage::Table*> order;
  order.reserve(tables.size());
  for (const StatusPage::Table& t : tables) order.push_back(&t);
  const std::size_t shown = std::min(order.size(), StatusPage::kTables);
  std::ranges::partial_sort(
      order, order.begin() + static_cast<std::ptrdiff_t>(shown),
      [](const auto* a, const auto* b) { return a->bytes != b->bytes ? a->bytes > b->bytes : a->name < b->name; });
  std::vector<Html::Row> rows;
  for (const StatusPage::Table* t : std::span(order).first(shown))
    rows.push_back({{t->name, t->rows ? show_count(*t->rows) : "?", t->rows ? show_bytes(t->bytes) : "?"}});
  page.table({"Table", "#Rows", "#Size"}, rows);
  if (shown < order.size())
    page.add("p", fmt::format("These are the largest {} of {} tables.", shown, show_count(order.size())), "soft");
  page.add("p",
           "A size is the memory of one replica, with its indexes, plus its rows in data files. The rows of a node "
           "also count the entries of unique "
           "indexes, and the copies of fully replicated tables.",
           "soft");
}

void add_disk_data(Html& page, const DiskData& disk) {
  if (disk.nodes.empty() || disk.objects.spaces().empty()) return;
  page.add("h2", "Disk Data");
  for (const DiskTable& table : {tablespace_table(disk), disk_work_table(disk)}) {
    std::vector<Html::Row> rows;
    rows.reserve(table.rows.size());
    for (const std::vector<std::string>& cells : table.rows) rows.push_back({cells});
    page.table(table.names, rows);
  }
}

void add_backups(Html& page, const StatusPage& p) {
  std::vector<Html::Row> rows;
  for (const JsonValue& b : p.backups["backups"].items) {
    if (rows.size() == StatusPage::kBackups) break;
    std::string state = b["state"].text;
    const bool failed = state == "failed";
    if (!failed && b["percent"].number() < 100) state += fmt::format(", {} %", b["percent"].number());
    if (failed && !b["detail"].text.empty()) state += ": " + shortened(b["detail"].text, kMessageLetters);
    rows.push_back({{b["id"].text, ago(p.now_s - static_cast<std::int64_t>(b["started_s"].number())), state,
                     b["partial"].boolean() ? "some" : "all", failed ? "" : show_count(b["rows"].number()),
                     failed ? "" : show_bytes(b["bytes"].number())},
                    failed ? "warning" : ""});
  }
  page.add("h2", "Backups");
  for (const RestorePoint& point : p.status.recovery.points) page.add("p", "A" + point.sentence().substr(1) + ".");
  if (rows.empty())
    page.add("p", "There is no backup; 'ndb-mgm backup start' makes one.", "soft");
  else
    page.table({"#Backup", "Started", "State", "Tables", "#Rows", "#Size"}, rows);
}

void add_archivers(Html& page, const std::vector<ArchiverState>& archivers) {
  std::vector<Html::Row> rows;
  rows.reserve(archivers.size());
  for (const ArchiverState& a : archivers) {
    rows.push_back(
        {{a.directory, a.host, a.remote, a.is_dead() ? "silent" : "running", fmt::format("{} s", a.behind_s)},
         a.is_dead() || a.is_late() ? "warning" : ""});
  }
  if (!rows.empty()) page.table({"Archive", "Host", "Remote", "State", "#Behind"}, rows);
}

void add_events(Html& page, const StatusPage& p) {
  std::vector<Html::Row> rows;
  for (const StatusPage::Event& e : std::span(p.events).first(std::min(p.events.size(), StatusPage::kEvents))) {
    rows.push_back(
        {{ago(p.now_s - e.when_s), e.node == 0 ? "" : std::to_string(e.node), shortened(e.text, kMessageLetters)},
         class_of(e.severity)});
  }
  page.add("h2", "Recent events");
  if (rows.empty())
    page.add("p", "Nothing has happened since this server started.", "soft");
  else
    page.table({"#When", "#Node", "Event"}, rows);
}

}  // namespace

std::string status_page(const StatusPage& p) {
  Html page(p.status.name.empty() ? "Cluster" : p.status.name, true);
  add_summary(page, p);
  add_waiting(page, p.status.activity);
  add_data_nodes(page, p.status);
  add_traffic(page, p.status.activity.load);
  add_sql_servers(page, p.status);
  add_management_servers(page, p.status);
  if (p.samples.size() > 2) {
    const LoadCharts load(p.samples);
    page.add("h2", "Clients").charts(charts_svg(load.times, {load.requests, load.waits}, {}, true));
  }
  add_long_running(page, p.status.activity);
  add_last_deadlocks(page, p);
  add_tables(page, p.tables);
  add_disk_data(page, p.status.disk);
  if (!p.map.rows.empty()) page.add("h2", "Where the rows are").picture(map_svg(p.map, false));
  add_backups(page, p);
  add_archivers(page, p.status.recovery.archivers);
  add_events(page, p);
  return page.take();
}

}  // namespace ndb::view
