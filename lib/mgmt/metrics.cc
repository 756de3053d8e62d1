#include "mgmt/metrics.h"

#include <algorithm>
#include <cstdio>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "meta/backup_order.h"
#include "meta/layout.h"
#include "view/health.h"
#include "view/spares.h"
#include "wire/trouble.h"

namespace ndb::mgmt {

namespace {

enum class MetricType : std::uint8_t { gauge, counter, histogram };

enum class Metric : std::uint8_t {
#define NDB_METRIC(id, name, type, unit, labels, help) id,
#include "mgmt/metrics.def"
#undef NDB_METRIC
};

struct MetricInfo {
  std::string_view name;
  MetricType type;
  std::string_view unit, help;
};
constexpr MetricInfo kMetrics[] = {
#define NDB_METRIC(id, name, type, unit, labels, help) {name, MetricType::type, unit, help},
#include "mgmt/metrics.def"
#include "mgmt/table_names.h"
#undef NDB_METRIC
};

using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

std::string seconds_text(Time t) {
  char s[32];
  std::snprintf(s, sizeof s, "%.9g", static_cast<double>(t) / static_cast<double>(kSecond));
  return s;
}

class MetricsPage {
 public:
  explicit MetricsPage(Exposition e) : openmetrics_(e == Exposition::openmetrics) {}

  // Begins a metric: its samples follow.
  void begin(Metric m) {
    metric_ = &kMetrics[static_cast<std::size_t>(m)];
    const bool counter = metric_->type == MetricType::counter;
    name_ = metric_->name;
    if (counter) name_ += "_total";
    // The older format describes each sample's own name, the newer one the name without its ending.
    const std::string_view family = openmetrics_ ? metric_->name : std::string_view(name_);
    constexpr std::string_view kTypes[] = {"gauge", "counter", "histogram"};
    line({"# HELP ", family, " ", metric_->help});
    line({"# TYPE ", family, " ", kTypes[static_cast<std::size_t>(metric_->type)]});
    if (openmetrics_ && !metric_->unit.empty()) line({"# UNIT ", family, " ", metric_->unit});
  }
  void add(Labels labels, std::string_view value) {
    text_ += name_;
    write(labels);
    line({" ", value});
  }
  void add(Labels labels, std::uint64_t value) { add(labels, std::string_view(std::to_string(value))); }
  void add(Labels labels, const Histogram& h) {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < Histogram::kBuckets; i++) {
      sum += h.counts[i];
      const bool last = i + 1 == Histogram::kBuckets;
      const std::string end = last ? "+Inf" : seconds_text(Histogram::end_of(i));
      text_.append(name_).append("_bucket");
      write(labels, end);
      line({" ", std::to_string(sum)});
    }
    text_.append(name_).append("_sum");
    write(labels);
    line({" ", seconds_text(static_cast<Time>(h.sum_ns))});
    text_.append(name_).append("_count");
    write(labels);
    line({" ", std::to_string(sum)});
  }
  std::string take() {
    if (openmetrics_) line({"# EOF"});
    return std::move(text_);
  }

 private:
  void line(std::initializer_list<std::string_view> parts) {
    for (std::string_view p : parts) text_ += p;
    text_ += '\n';
  }
  void write(Labels labels, std::string_view end_of_bucket = {}) {
    if (labels.size() == 0 && end_of_bucket.empty()) return;
    char before = '{';
    const auto put = [&](std::string_view name, std::string_view value) {
      text_ += std::exchange(before, ',');
      text_.append(name).append("=\"");
      for (const char c : value) {
        if (c == '\\' || c == '"') text_ += '\\';
        if (c == '\n') {
          text_ += "\\n";
        } else {
          text_ += c;
        }
      }
      text_ += '"';
    };
    for (const auto& [name, value] : labels) put(name, value);
    if (!end_of_bucket.empty()) put("le", end_of_bucket);
    text_ += '}';
  }

  const bool openmetrics_;
  const MetricInfo* metric_ = nullptr;
  std::string name_, text_;
};

bool is_serving(const MetricsInput& in, const meta::Node& n) {
  const auto connected = in.seen.connected.find(n.id);
  return in.seen.leader != 0 && n.state == meta::NodeState::in_sync && connected != in.seen.connected.end() &&
         connected->second;
}

void cluster_metrics(MetricsPage& page, const MetricsInput& in) {
  const meta::Catalog& c = in.catalog;
  std::map<GroupId, std::size_t> serving;
  for (const auto& [id, group] : c.groups) {
    serving[id] = static_cast<std::size_t>(std::count_if(group.members.begin(), group.members.end(), [&](NodeId n) {
      return c.node(n) != nullptr && is_serving(in, *c.node(n));
    }));
  }
  const bool all = c.started && std::all_of(serving.begin(), serving.end(), [](const auto& g) { return g.second > 0; });
  page.begin(Metric::cluster_info);
  page.add({{"cluster", c.name}, {"version", in.version}}, 1);
  page.begin(Metric::serving);
  page.add({}, all ? 1 : 0);
  const bool refuses = std::ranges::any_of(in.seen.reports, [&](const auto& report) {
    const meta::Node* node = c.node(report.first);
    const std::string& doing = report.second->doing;
    return node != nullptr && is_serving(in, *node) && (wire::stops_writes(doing) || wire::tells_of_hung_disk(doing));
  });
  page.begin(Metric::writable);
  page.add({}, all && !refuses ? 1 : 0);
  page.begin(Metric::has_leader);
  page.add({}, in.seen.leader != 0 ? 1 : 0);
  page.begin(Metric::configuration_generation);
  page.add({}, c.generation);
  page.begin(Metric::certificate_left);
  for (const auto& item : in.seen.certificates.items)
    page.add({{"name", item.name}}, std::to_string(item.seconds_left));
  page.begin(Metric::metadata_version);
  page.add({}, c.version);
  page.begin(Metric::durable_age);
  page.add({}, seconds_text(in.now - in.monitor.durable_at()));
  page.begin(Metric::tables);
  if (!in.old_catalog) page.add({}, c.tables.size());
  page.begin(Metric::group_members);
  for (const auto& [id, group] : c.groups) page.add({{"group", std::to_string(id)}}, group.members.size());
  page.begin(Metric::group_members_serving);
  for (const auto& [id, n] : serving) page.add({{"group", std::to_string(id)}}, n);
  page.begin(Metric::single_point);
  for (const meta::SinglePoint& point : meta::Layout::of(c).single_points(in.seen.voters))
    page.add({{"place", point.place}, {"avoidable", point.is_avoidable ? "true" : "false"}}, 1);
}

// The reports of the data nodes, by id.
struct DataNode {
  std::string id;
  const wire::Heartbeat* heartbeat = nullptr;  // nullptr: it is not there
  const wire::Statistics* statistics = nullptr;
};

std::vector<DataNode> data_nodes(const MetricsInput& in) {
  std::vector<DataNode> all;
  for (const auto& [id, node] : in.catalog.nodes) {
    const auto connected = in.seen.connected.find(id);
    const auto report = in.seen.reports.find(id);
    if (node.type != meta::NodeType::data || connected == in.seen.connected.end() || !connected->second) continue;
    if (report == in.seen.reports.end()) continue;
    const Monitor::Node* told = in.monitor.node(id);
    const bool present = told != nullptr && told->total.incarnation == report->second->incarnation;
    all.push_back({std::to_string(id), report->second, present ? &told->total : nullptr});
  }
  return all;
}

void state_metrics(MetricsPage& page, const MetricsInput& in, const std::vector<DataNode>& nodes) {
  page.begin(Metric::node_up);
  for (const auto& [id, node] : in.catalog.nodes) {
    if (node.type == meta::NodeType::api || node.disabled) continue;
    const bool data = node.type == meta::NodeType::data;
    const auto connected = in.seen.connected.find(id);
    const bool up = data ? is_serving(in, node) : connected != in.seen.connected.end() && connected->second;
    page.add({{"node", std::to_string(id)}, {"type", data ? "data" : "management"}, {"host", node.host}}, up ? 1 : 0);
  }
  page.begin(Metric::node_start);
  for (const DataNode& n : nodes) {
    if (n.heartbeat->phase == 101) continue;
    char ratio[16];
    std::snprintf(ratio, sizeof ratio, "%.2f", n.heartbeat->percent / 100.0);
    page.add({{"node", n.id}}, std::string_view(ratio));
  }
  page.begin(Metric::node_silence);
  for (const DataNode& n : nodes) {
    page.add({{"node", n.id}}, seconds_text(in.seen.silence.at(n.heartbeat->node)));
  }
  const auto gauge = [&](Metric m, const auto& value) {
    page.begin(m);
    for (const DataNode& n : nodes) page.add({{"node", n.id}}, value(*n.heartbeat));
  };
  const Version version = in.catalog.version;
  gauge(Metric::node_metadata_lag, [&](const auto& h) { return version - std::min(version, h.version); });
  gauge(Metric::node_rows, [](const auto& h) { return h.rows; });
  gauge(Metric::node_memory, [](const auto& h) { return h.memory_used; });
  gauge(Metric::node_memory_limit, [](const auto& h) { return h.memory_total; });
  page.begin(Metric::node_disk_free);
  for (const DataNode& n : nodes) {
    if (n.statistics != nullptr && n.statistics->has_disk != 0) page.add({{"node", n.id}}, n.statistics->disk_free);
  }
}

void work_metrics(MetricsPage& page, const MetricsInput& in, const std::vector<DataNode>& nodes) {
  using wire::Statistics;
  const auto each = [&](Metric m, const auto& add) {
    page.begin(m);
    for (const DataNode& n : nodes) {
      if (n.statistics != nullptr) add(n.id, *n.statistics);
    }
  };
  const auto number = [&](Metric m, std::uint64_t Statistics::*member) {
    each(m, [&](const std::string& id, const Statistics& s) { page.add({{"node", id}}, s.*member); });
  };
  number(Metric::node_rows_read, &Statistics::reads);
  number(Metric::node_rows_written, &Statistics::writes);
  number(Metric::node_rows_scanned, &Statistics::scanned);
  each(Metric::node_transactions, [&](const std::string& id, const Statistics& s) {
    page.add({{"node", id}, {"outcome", "committed"}}, s.commits);
    page.add({{"node", id}, {"outcome", "aborted"}}, s.aborts);
  });
  number(Metric::node_lock_waits, &Statistics::lock_waits);
  each(Metric::node_request, [&](const std::string& id, const Statistics& s) {
    page.add({{"node", id}, {"kind", "read"}}, s.read_time);
    page.add({{"node", id}, {"kind", "transaction"}}, s.transaction_time);
    page.add({{"node", id}, {"kind", "scan"}}, s.scan_time);
  });
  number(Metric::node_replication_records, &Statistics::stream_records);
  number(Metric::node_replication_pending, &Statistics::unacknowledged_bytes);
  each(Metric::node_binlog_lag, [&](const std::string& id, const Statistics& s) {
    page.add({{"node", id}}, seconds_text(static_cast<Time>(s.binlog_lag_ms) * kMillisecond));
  });
  each(Metric::node_feed_lag, [&](const std::string& id, const Statistics& s) {
    page.add({{"node", id}}, seconds_text(static_cast<Time>(s.feed_lag_ms) * kMillisecond));
  });
  page.begin(Metric::node_longest_step);
  for (const auto& [id, step] : in.seen.longest_steps)
    page.add({{"node", std::to_string(id)}}, seconds_text(step.first * kMicrosecond));
  each(Metric::node_links, [&](const std::string& id, const Statistics& s) {
    page.add({{"node", id}, {"peer", "data"}}, s.node_links);
    page.add({{"node", id}, {"peer", "client"}}, s.client_links);
    page.add({{"node", id}, {"peer", "management"}}, s.management_links);
  });
  number(Metric::node_worker_links, &Statistics::worker_links);
  number(Metric::node_relayed_messages, &Statistics::relayed_messages);
}

void load_metrics(MetricsPage& page, const MetricsInput& in, const std::vector<DataNode>& nodes) {
  page.begin(Metric::node_processor);
  for (const DataNode& n : nodes) {
    std::size_t number = 0;
    for (const view::Usage::Thread& t : in.load->threads(n.heartbeat->node)) {
      page.add({{"node", n.id}, {"thread", std::to_string(number++)}},
               seconds_text(static_cast<Time>(t.total.user_us + t.total.system_us) * kMicrosecond));
    }
  }
  page.begin(Metric::sql_servers);
  page.add({}, in.seen.sql_servers.size());
  const auto each = [&](Metric of_tables, Metric of_fragments, std::uint64_t wire::Traffic::*count) {
    page.begin(of_tables);
    for (const auto& [name, series] : in.load->tables().all()) page.add({{"table", name.first}}, series.total.*count);
    page.begin(of_fragments);
    for (const auto& [name, series] : in.load->fragments().all())
      page.add({{"table", name.first}, {"fragment", name.second}}, series.total.*count);
  };
  each(Metric::table_rows_read, Metric::fragment_rows_read, &wire::Traffic::reads);
  each(Metric::table_rows_written, Metric::fragment_rows_written, &wire::Traffic::writes);
  each(Metric::table_rows_scanned, Metric::fragment_rows_scanned, &wire::Traffic::scanned_rows);
  each(Metric::table_lock_waits, Metric::fragment_lock_waits, &wire::Traffic::lock_waits);
}

void size_metrics(MetricsPage& page, const meta::Catalog& c, const Sizes& sizes) {
  constexpr std::size_t kLargestTables = 50;
  std::map<TableId, double> totals;
  std::map<TableId, std::map<GroupId, Amount>> shares;
  for (const auto& [id, size] : sizes) {
    const meta::Table* user = size.is_complete && size.total().rows > 0 ? users_table(c, id) : nullptr;
    if (user == nullptr) continue;
    for (const auto& [group, held] : size.by_group(c.table(id)->distribution)) {
      shares[user->id][group].add({id == user->id ? held.rows : 0, held.bytes + held.disk_bytes});
      totals[user->id] += held.bytes + held.disk_bytes;
    }
  }
  std::vector<std::pair<TableId, double>> largest(totals.begin(), totals.end());
  std::ranges::stable_sort(largest, std::greater(), &std::pair<TableId, double>::second);
  largest.resize(std::min(largest.size(), kLargestTables));
  for (const auto& [metric, figure] :
       {std::pair{Metric::table_rows, &Amount::rows}, {Metric::table_bytes, &Amount::bytes}}) {
    page.begin(metric);
    for (const auto& [id, total] : largest) {
      for (const auto& [group, held] : shares[id])
        page.add({{"table", users_table_name(c, id)}, {"group", std::to_string(group)}}, whole_number(held.*figure));
    }
  }
}

void tablespace_metrics(MetricsPage& page, const meta::Catalog& c, const std::vector<DataNode>& nodes) {
  page.begin(Metric::tablespace_size);
  for (const meta::Tablespace& s : c.disk.spaces()) page.add({{"tablespace", s.name}}, s.open_bytes());
  page.begin(Metric::tablespace_limit);
  for (const meta::Tablespace& s : c.disk.spaces()) page.add({{"tablespace", s.name}}, s.reachable_bytes());
  const auto each = [&](Metric m, const auto& value) {
    page.begin(m);
    for (const DataNode& n : nodes) {
      for (const wire::DiskReport::Space& told : n.heartbeat->disk.spaces) {
        if (const meta::Tablespace* s = c.disk.space(told.id))
          page.add({{"node", n.id}, {"tablespace", s->name}}, value(told));
      }
    }
  };
  each(Metric::node_tablespace_live, [](const auto& told) { return told.live_bytes; });
  each(Metric::node_tablespace_refusing, [](const auto& told) { return std::uint64_t{told.refusing}; });
}

void data_file_metrics(MetricsPage& page, const std::vector<DataNode>& nodes) {
  using Figures = wire::DiskReport::Figures;
  for (const auto& [metric, member] : {std::pair{Metric::node_disk_cache, &Figures::cache_used_bytes},
                                       {Metric::node_disk_cache_limit, &Figures::cache_bytes},
                                       {Metric::node_disk_cache_hits, &Figures::cache_hits},
                                       {Metric::node_disk_cache_misses, &Figures::cache_misses},
                                       {Metric::node_disk_read, &Figures::read_bytes},
                                       {Metric::node_disk_written, &Figures::written_bytes},
                                       {Metric::node_disk_unwritten, &Figures::unwritten_bytes},
                                       {Metric::node_disk_cleaned_segments, &Figures::cleaned_segments},
                                       {Metric::node_disk_cleaned, &Figures::cleaned_bytes},
                                       {Metric::node_disk_scrubbed, &Figures::scrubbed_bytes},
                                       {Metric::node_disk_damaged_rows, &Figures::damaged_rows},
                                       {Metric::node_disk_repaired_rows, &Figures::repaired_rows}}) {
    page.begin(metric);
    for (const DataNode& n : nodes) {
      if (n.heartbeat->disk.version != 0) page.add({{"node", n.id}}, n.heartbeat->disk.figures.*member);
    }
  }
}

void job_metrics(MetricsPage& page, const MetricsInput& in) {
  const auto in_state = [&](meta::JobState state) {
    return static_cast<std::uint64_t>(std::count_if(in.catalog.jobs.begin(), in.catalog.jobs.end(),
                                                    [&](const auto& j) { return j.second.state == state; }));
  };
  page.begin(Metric::jobs);
  page.add({{"state", "running"}}, in_state(meta::JobState::running));
  page.add({{"state", "waiting"}}, in_state(meta::JobState::waiting));
  const meta::Job* job = in.catalog.running_job();
  const std::string id = job == nullptr ? "" : std::to_string(job->id);
  const JobFigures figures = job == nullptr ? JobFigures{} : figures_of(*job, in.progress);
  page.begin(Metric::job_progress);
  if (job != nullptr) {
    char ratio[16];
    std::snprintf(ratio, sizeof ratio, "%.3f", figures.share);
    page.add({{"job_id", id}}, std::string_view(ratio));
  }
  page.begin(Metric::job_rows_moved);
  if (job != nullptr) page.add({{"job_id", id}}, figures.rows_moved);
  page.begin(Metric::job_paused);
  if (job != nullptr) page.add({{"job_id", id}}, job->pace.paused ? 1 : 0);
}

void spare_metrics(MetricsPage& page, const view::ClusterStatus& status) {
  const view::SpareCover cover = view::spare_cover(status);
  page.begin(Metric::spare_usable);
  for (const view::NodeStatus& n : status.nodes) {
    if (!n.spare || n.group || n.disabled) continue;
    page.add({{"node", std::to_string(n.id)}}, view::is_ready_spare(n) && !cover.useless.contains(n.id) ? 1 : 0);
  }
  page.begin(Metric::group_has_spare);
  if (std::ranges::none_of(status.nodes, &view::NodeStatus::spare)) return;
  const bool has_ready_spare = std::ranges::any_of(status.nodes, view::is_ready_spare);
  for (const view::ClusterStatus::Group& g : status.groups) {
    const bool has_gap = cover.gaps.contains(g.id) && cover.gaps.at(g.id).is_serious;
    page.add({{"group", std::to_string(g.id)}}, has_ready_spare && !has_gap ? 1 : 0);
  }
}

// From the very texts that `ndb-mgm check` reads, so that the two agree.
void health_metrics(MetricsPage& page, const MetricsInput& in) {
  const auto status = view::parse_status(status_json(in.catalog, in.seen));
  const auto jobs = view::parse_jobs(jobs_json(in.catalog, in.progress));
  if (!status || !jobs) return;
  const auto of_nodes = [&](Metric metric, auto value) {
    page.begin(metric);
    for (const view::NodeStatus& n : status->nodes) {
      if (n.data() && !n.disabled) page.add({{"node", std::to_string(n.id)}}, std::uint64_t{value(n)});
    }
  };
  of_nodes(Metric::node_outages, view::recent_outages);
  of_nodes(Metric::node_stalls, [](const view::NodeStatus& n) { return n.health.stalls; });
  of_nodes(Metric::node_unstable, view::is_unstable);
  of_nodes(Metric::node_disk_slow,
           [](const view::NodeStatus& n) { return n.connected && wire::tells_of_slow_disk(n.doing); });
  spare_metrics(page, *status);
  page.begin(Metric::server_stranded);
  for (const wire::Stranded& stranded : view::stranded_servers(*status)) page.add({{"server", stranded.server}}, 1);
  page.begin(Metric::table_blocked);
  std::set<std::string> tables;  // several jobs may begin with the same one
  for (const view::BlockedTable& blocked : view::blocked_tables(*jobs)) {
    if (tables.insert(blocked.table).second)
      page.add({{"table", blocked.table}, {"job_id", std::to_string(blocked.paused_job)}}, 1);
  }
}

void backup_metrics(MetricsPage& page, const meta::Catalog& c, const view::Recovery& recovery) {
  std::map<std::string_view, std::uint64_t> in_state;
  meta::Backup newest;
  for (const meta::Backup* b : meta::backups_by_age(c)) {
    in_state[b->running() ? "running" : name_of(b->state)]++;
    if (b->id == recovery.good_backup) newest = *b;
  }
  page.begin(Metric::backups);
  for (const char* state : {"running", "done", "failed"}) page.add({{"state", state}}, in_state[state]);
  page.begin(Metric::backup_time);
  page.add({}, static_cast<std::uint64_t>(newest.ended_s));
  page.begin(Metric::backup_size);
  page.add({}, newest.bytes);
}

void recovery_metrics(MetricsPage& page, const view::Recovery& recovery) {
  page.begin(Metric::backup_missing);
  page.add({}, recovery.missing_parts.size());
  page.begin(Metric::backup_verified_age);
  if (recovery.verified_backup != 0) page.add({}, recovery.verified_age_s);
  const bool lacks_backup = recovery.expectation.is_stated && recovery.expected_point() == nullptr;
  page.begin(Metric::backup_overdue);
  page.add({}, lacks_backup || recovery.is_overdue() ? 1 : 0);
  page.begin(Metric::backup_rehearsal);
  page.add({}, recovery.rehearsal.trouble.empty() ? 0 : 1);
  std::set<std::string_view> places;  // a directory may also serve as a remote
  page.begin(Metric::backup_bad);
  for (const view::BadCopy& copy : recovery.bad_copies) {
    if (places.insert(copy.place).second) page.add({{"place", copy.place}}, 1);
  }
  places.clear();
  page.begin(Metric::restore_reach);
  for (const view::RestorePoint& point : recovery.points) {
    if (places.insert(point.place).second) page.add({{"place", point.place}}, point.time_s);
  }
  page.begin(Metric::archive_accounts);
  page.add({}, !recovery.points.empty() && recovery.points.front().omits_accounts ? 1 : 0);
  page.begin(Metric::archiver_missing);
  page.add({}, recovery.lacks_expected_archiver() ? 1 : 0);
  const auto of_each = [&](Metric metric, auto value) {
    page.begin(metric);
    for (const view::ArchiverState& a : recovery.archivers) {
      const bool is_shared = std::ranges::count(recovery.archivers, a.directory, &view::ArchiverState::directory) > 1;
      const std::string name = is_shared ? a.host + ":" + a.directory : a.directory;
      page.add({{"directory", name}}, std::uint64_t{std::invoke(value, a)});
    }
  };
  of_each(Metric::archiver_up, std::not_fn(&view::ArchiverState::is_dead));
  of_each(Metric::archive_lag, &view::ArchiverState::behind_s);
  of_each(Metric::archive_late, &view::ArchiverState::is_late);
  of_each(Metric::archive_gap, &view::ArchiverState::has_gap);
}

}  // namespace

std::string metrics_text(const MetricsInput& in, Exposition exposition) {
  MetricsPage page(exposition);
  const std::vector<DataNode> nodes = data_nodes(in);
  cluster_metrics(page, in);
  state_metrics(page, in, nodes);
  work_metrics(page, in, nodes);
  if (in.load != nullptr) load_metrics(page, in, nodes);
  if (in.sizes != nullptr) size_metrics(page, in.catalog, *in.sizes);
  tablespace_metrics(page, in.catalog, nodes);
  data_file_metrics(page, nodes);
  if (!in.old_catalog) health_metrics(page, in);
  job_metrics(page, in);
  if (!in.old_catalog) backup_metrics(page, in.catalog, in.seen.recovery);
  if (!in.old_catalog) recovery_metrics(page, in.seen.recovery);
  page.begin(Metric::sessions);
  page.add({}, in.sessions);
  return page.take();
}

}  // namespace ndb::mgmt
