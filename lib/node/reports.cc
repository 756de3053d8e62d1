#include "node/reports.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/text.h"
#include "node/server_desk.h"
#include "wire/statistics.h"

namespace ndb::node {

namespace {
// "tables 5 7", "buckets 5 7"
std::vector<TableId> tables_named(std::string_view text) {
  std::vector<TableId> ids;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    TableId id = 0;
    if (std::from_chars(word.data(), word.data() + word.size(), id).ec == std::errc{}) ids.push_back(id);
  }
  return ids;
}

// "backup_parts=1:700 2:690": the bytes of the finished parts of each writer.
std::string backup_parts_report(const NodeOptions::FileSizes& files) {
  std::map<std::int64_t, std::uint64_t> by_writer;
  for (const auto& [name, bytes] : files) {
    const std::vector<std::string_view> words = split_words(name, ".");  // feed::file_of()
    if (std::int64_t writer = 0; words.size() == 3 && words[0] == "part" && parse_number(words[1], &writer))
      by_writer[writer] += bytes;
  }
  std::string report = "backup_parts=";
  for (const auto& [writer, bytes] : by_writer) report += fmt::format("{}:{} ", writer, bytes);
  return report;
}

// `order`: "backup <id> any|own|size|parts <directory>". Empty: not known yet.
std::string backup_files_report(const NodeOptions& options, std::string_view order) {
  const auto next_word = [&] {
    const std::string_view word = order.substr(0, order.find(' '));
    order.remove_prefix(std::min(order.size(), word.size() + 1));
    return word;
  };
  next_word();
  std::int64_t id = 0;
  if (!parse_number(next_word(), &id)) return {};
  const std::string_view question = next_word();
  std::optional<NodeOptions::FileSizes> files(std::in_place);
  if (options.backup_sizes) files = options.backup_sizes(static_cast<std::uint64_t>(id), std::string(order));
  if (!files) return {};
  if (question == "parts") return backup_parts_report(*files);
  const std::string prefix = question == "any" ? "" : fmt::format("part.{}.", options.node);
  std::uint64_t bytes = 0;
  for (const auto& [name, size] : *files) {
    if (name.starts_with(prefix)) bytes += std::max<std::uint64_t>(size, 1);
  }
  return question == "size" ? fmt::format("backup_bytes={}", bytes) : fmt::format("backup_files={:d}\n", bytes != 0);
}
}  // namespace

void Reports::on_order(const wire::NodeOrder& o, env::LinkId link, WorkerId from) {
  if (o.text.starts_with("backup "))
    return answer({link, from, o.request, 0, false}, backup_files_report(context_.options, o.text));
  if (constexpr std::string_view kFile = "file "; o.text.starts_with(kFile)) {
    const std::string name = o.text.substr(kFile.size());
    const NodeOptions& own = context_.options;
    std::string text =
        fmt::format("file_exists={:d}\n", own.has_file && meta::wrong_file_name(name).empty() && own.has_file(name));
    if (const auto& free = own.free_data_disk ? own.free_data_disk : own.free_disk)
      text += fmt::format("free_bytes={}\n", free());
    return answer({link, from, o.request, 0, false}, text);
  }
  const std::uint64_t with_buckets = o.text.starts_with("buckets ") ? 1 : 0;
  for (TableId t : tables_named(o.text))
    context_.workers.tell_all({.kind = Directive::Kind::report_on, .a = t, .b = with_buckets});
  asked_.push_back({link, from, o.request, ++reports_asked_, o.text != "now"});
  context_.workers.tell_all({.kind = Directive::Kind::report, .a = asked_.front().number});
}

void Reports::send_due(const ServerDesk& desk) {
  send_job();
  send_statistics(desk);
  send_answers();
}

void Reports::send_job() {
  if (!context_.admitted() || context_.catalog->running_job() == nullptr) return;
  reorg::JobReport r;
  bool changed = false;
  if (!context_.workers.job_report(&r, &changed)) return;
  if (!changed && context_.now < next_report_) {
    context_.out->wake_at(next_report_);
    return;
  }
  // Rows are moved by the thousand: not every batch is reported.
  if (changed && context_.now < next_report_ &&
      !std::all_of(r.fragments.begin(), r.fragments.end(), [](const auto& f) { return f.done; })) {
    context_.out->wake_at(next_report_);
    return;
  }
  context_.workers.job_told();
  next_report_ = context_.now + 20 * kMillisecond;
  context_.out->wake_at(next_report_);
  r.node = context_.options.node;
  r.incarnation = context_.incarnation;
  context_.plane.report(r);
}

void Reports::send_statistics(const ServerDesk& desk) {
  if (context_.now < next_statistics_) return;  // the next heartbeat comes sooner
  const Time every = context_.catalog->running_job() != nullptr ? limits::kStatisticsOfJobs : limits::kStatisticsEvery;
  next_statistics_ = context_.now - context_.now % every + every;
  const std::vector<env::LinkId> servers = peers_.links(wire::PeerKind::mgm);
  if (servers.empty() || !context_.admitted()) return;
  wire::Statistics s;
  s.incarnation = context_.incarnation;
  s.sent_ns = static_cast<std::uint64_t>(context_.now);
  s.node_links = peers_.links(wire::PeerKind::data).size();
  s.client_links = peers_.links(wire::PeerKind::api).size();
  s.management_links = servers.size();
  if (context_.options.free_disk) {
    s.disk_free = context_.options.free_disk();
    s.has_disk = s.disk_free != UINT64_MAX ? 1 : 0;
  }
  s.binlog_lag_ms = desk.binlog_lag_ms();
  s.relayed_messages = context_.workers.relayed();
  for (const WorkerProxy& w : context_.workers) {
    const txn::WorkerCounters& c = w.details.counters;
    s.reads += c.reads;
    s.writes += c.writes;
    s.scanned += c.scanned_rows;
    s.commits += c.commits;
    s.aborts += c.aborts;
    s.lock_waits += c.lock_waits;
    s.stream_records += c.stream_records;
    s.unacknowledged_bytes += w.details.unacknowledged_bytes;
    s.feed_lag_ms = std::max(s.feed_lag_ms, w.details.feed_lag_ms);
    s.fetched_rows += c.fetched_rows;
    s.moved_rows += c.moved_rows;
    s.client_links += w.status.own_links;
    s.worker_links += w.status.peer_links;
    s.read_time += c.read_time;
    s.transaction_time += c.transaction_time;
    s.scan_time += c.scan_time;
  }
  Writer body;
  encode(body, s);
  for (const env::LinkId link : servers) context_.plane.send(link, wire::Type::statistics, body.view());
}

bool Reports::has_answer() const {
  if (asked_.empty()) return false;
  for (const WorkerProxy& w : context_.workers) {
    if (w.reports < asked_.front().number) return false;
  }
  return true;
}

void Reports::send_answers() {
  while (has_answer()) {
    const Asked a = asked_.front();
    asked_.erase(asked_.begin());
    if (peers_.known(a.link)) answer(a, report_text(a.tables));
  }
}

void Reports::answer(const Asked& asked, std::string_view text) {
  Writer& w = context_.out->link(asked.link);
  const std::size_t at = wire::begin_message(w, wire::Type::node_report, asked.from, kControl);
  w.u32(asked.request);
  w.bytes32(text);
  wire::end_message(w, at);
}

const std::vector<NodeId>& Reports::api_nodes() {
  if (!std::exchange(api_nodes_stale_, false)) return api_nodes_;
  api_nodes_.clear();
  for (env::LinkId link : peers_.links(wire::PeerKind::api)) {
    if (const NodeId id = peers_.node_of(link); id != 0) api_nodes_.push_back(id);
  }
  std::sort(api_nodes_.begin(), api_nodes_.end());
  api_nodes_.erase(std::unique(api_nodes_.begin(), api_nodes_.end()), api_nodes_.end());
  return api_nodes_;
}

// Those with a node id, then the lowest sessions: nodes that have the same clients choose the same.
std::string Reports::clients_text() const {
  constexpr std::size_t kListedMax = 256;
  std::vector<std::tuple<bool, std::uint64_t, env::LinkId>> clients;
  for (env::LinkId link : peers_.links(wire::PeerKind::api))
    clients.emplace_back(peers_.node_of(link) == 0, peers_.session_of(link), link);
  const std::size_t listed = std::min(clients.size(), kListedMax);
  std::ranges::nth_element(clients, clients.begin() + static_cast<std::ptrdiff_t>(listed));
  std::string t = fmt::format("clients={}\n", clients.size());
  for (const auto& [anonymous, session, link] : std::span(clients).first(listed)) {
    t += fmt::format("client.{}={} {}\n", session, peers_.node_of(link), peers_.address_of(link));
  }
  return t;
}

std::string Reports::report_text(bool tables) const {
  txn::WorkerCounters n;
  std::string fragments;
  for (const WorkerProxy& w : context_.workers) {
    const txn::WorkerCounters& c = w.details.counters;
    n.reads += c.reads;
    n.writes += c.writes;
    n.commits += c.commits;
    n.aborts += c.aborts;
    n.lock_waits += c.lock_waits;
    n.scanned_rows += c.scanned_rows;
    n.stream_records += c.stream_records;
    n.copied_rows += c.copied_rows;
    n.moved_rows += c.moved_rows;
    fragments += w.fragments;
  }
  std::string t;
  auto add = [&](const char* name, std::uint64_t v) { t += fmt::format("{}={}\n", name, v); };
  add("version", context_.catalog->version);
  add("view", context_.catalog->view);
  add("oldest_open", context_.oldest_open());
  add("reads", n.reads);
  add("writes", n.writes);
  add("commits", n.commits);
  add("aborts", n.aborts);
  add("lock_waits", n.lock_waits);
  add("scanned_rows", n.scanned_rows);
  add("stream_records", n.stream_records);
  add("copied_rows", n.copied_rows);
  add("moved_rows", n.moved_rows);
  for (const std::string& line : context_.plane.live().lines()) t += "live." + line + "\n";
  for (const auto& [name, value] : context_.plane.live().kept()) t += "kept." + name + "=" + value + "\n";
  if (tables) return t + fragments;
  std::uint64_t rows = 0, used = 0, total = 0;
  for (const WorkerProxy& w : context_.workers) {
    rows += w.details.rows;
    used += w.details.memory_used;
    total += w.details.memory_total;
  }
  add("rows", rows);
  add("memory_used", std::min(used, total));
  add("memory_total", total);
  if (context_.options.free_disk) add("disk_free", context_.options.free_disk());
  if (context_.options.free_data_disk) add("data_disk_free", context_.options.free_data_disk());
  return t + clients_text();
}

}  // namespace ndb::node
