// Orders to the node: stop, start, live parameters, and a graceful stop.
#include <algorithm>
#include <charconv>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "node/node.h"

namespace ndb::node {

namespace {
// "tables 5 7"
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
}  // namespace

void Node::on_order(const wire::Message& m, env::LinkId link) {
  if (peers_.kind_of(link) == wire::PeerKind::api) return;
  Reader r(m.body);
  wire::NodeOrder o;
  if (!decode(r, &o)) return;
  const bool forced = o.text.find("force") != std::string::npos;
  const int waits = o.text.find("nostart") != std::string::npos ? kExitThenWait : 0;
  switch (o.kind) {
    case wire::OrderKind::stop:
      begin_stop(kExitStop, forced);
      break;
    case wire::OrderKind::restart:
      begin_stop(kExitRestart + waits, forced);
      break;
    case wire::OrderKind::restart_initial:
      begin_stop(kExitRestartInitial + waits, forced);
      break;
    case wire::OrderKind::start:
      start_wanted_ = true;
      break;
    case wire::OrderKind::leaving:
      leader_.leaves(peers_.raft_of(link));
      break;
    case wire::OrderKind::set_parameter:
      plane_.set_live(o.text);
      apply_config();
      break;
    case wire::OrderKind::complaint:
      break;  // for management servers
    case wire::OrderKind::report:
      for (TableId t : tables_named(o.text)) workers_.tell_all({.kind = Directive::Kind::report_on, .a = t});
      asked_.push_back({link, m.from, o.request, ++reports_asked_, o.text != "now"});
      workers_.tell_all({.kind = Directive::Kind::report});
      break;
  }
}

// Answers the servers that asked for a report, once every worker has reported.
void Node::send_reports() {
  if (asked_.empty()) return;
  std::uint64_t answered = UINT64_MAX;
  for (const WorkerProxy& w : workers_) answered = std::min(answered, w.reports);
  while (!asked_.empty() && asked_.front().number <= answered) {
    const Asked a = asked_.front();
    asked_.erase(asked_.begin());
    if (!peers_.known(a.link)) continue;
    Writer& w = out_->link(a.link);
    std::size_t at = wire::begin_message(w, wire::Type::node_report, a.from, kControl);
    w.u32(a.request);
    w.bytes32(report_text(a.tables));
    wire::end_message(w, at);
  }
}

void Node::die(const std::string& why) {
  log(env::Severity::critical, why);
  Writer body;
  encode(body, wire::NodeOrder{wire::OrderKind::complaint, 0, why});
  for (env::LinkId link : peers_.links(wire::PeerKind::mgm)) plane_.send(link, wire::Type::node_order, body.view());
  out_->exit(kExitError);
}

void Node::begin_stop(int status, bool forced) {
  if (stop_ != Stop::no) return;
  stop_status_ = status;
  stop_forced_ = forced;
  stop_ = Stop::draining;
  stop_epoch_ = in_sync() && !options_.disks.empty() ? epoch_ : 0;  // acknowledged rows must not be lost
  stop_deadline_ = now_ + 4 * kSecond;
  log(env::Severity::info, "stopping");
  stop_mark_ = workers_.tell_all({.kind = Directive::Kind::no_new});
}

// New transactions go to other nodes; those under way get a moment to finish; then the node announces its stop in the
// log, so that its fragments have new primaries before its ports close.
void Node::continue_stop() {
  if (stop_ == Stop::draining) {
    if (!stop_heard_ && stop_epoch_ != 0) stop_epoch_ = epoch_;  // what they were in when they heard it, too
    stop_heard_ = workers_.heard(stop_mark_);
    const bool quiet = workers_.heard(stop_mark_) && workers_.every([](const Status& s) { return s.quiet; });
    const bool durable = catalog_->durable_epoch >= stop_epoch_;
    if ((!quiet || !durable) && now_ < stop_deadline_) return;
    if (start_ != StartStage::joined || member_.leader_raft_id() == 0) {
      stop_ = Stop::gone;
    } else if (!lease_returned_) {
      lease_returned_ = true;
      serve_until_ = 0;
      lease_mark_ = workers_.tell_all({.kind = Directive::Kind::lease, .a = 0});
    }
    if (stop_ == Stop::draining && workers_.heard(lease_mark_)) {
      meta::Command c;
      c.body = meta::NodeDown{options_.node, incarnation_, "stopped", stop_forced_};
      stop_request_ = member_.draw_request_id();
      c.request = stop_request_;
      member_.propose(now_, std::move(c), now_ + 2 * kSecond);
      stop_ = Stop::leaving;
      stop_deadline_ = now_ + 3 * kSecond;
    }
  }
  if (stop_ == Stop::leaving && now_ > stop_deadline_) stop_ = Stop::gone;
  if (stop_ == Stop::gone) out_->exit(stop_status_);
}

const std::vector<NodeId>& Node::api_nodes() {
  if (!std::exchange(api_nodes_stale_, false)) return api_nodes_;
  api_nodes_.clear();
  for (env::LinkId link : peers_.links(wire::PeerKind::api)) {
    if (const NodeId id = peers_.node_of(link); id != 0) api_nodes_.push_back(id);
  }
  std::sort(api_nodes_.begin(), api_nodes_.end());
  api_nodes_.erase(std::unique(api_nodes_.begin(), api_nodes_.end()), api_nodes_.end());
  return api_nodes_;
}

std::string Node::clients_text() const {
  std::string t;
  for (env::LinkId link : peers_.links(wire::PeerKind::api)) {
    t += fmt::format("client.{}={} {}\n", peers_.session_of(link), peers_.node_of(link), peers_.address_of(link));
  }
  return t;
}

std::string Node::report_text(bool tables) const {
  txn::WorkerCounters n;
  std::string fragments;
  for (const WorkerProxy& w : workers_) {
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
  add("version", catalog_->version);
  add("view", catalog_->view);
  add("oldest_open", oldest_open());
  add("reads", n.reads);
  add("writes", n.writes);
  add("commits", n.commits);
  add("aborts", n.aborts);
  add("lock_waits", n.lock_waits);
  add("scanned_rows", n.scanned_rows);
  add("stream_records", n.stream_records);
  add("copied_rows", n.copied_rows);
  add("moved_rows", n.moved_rows);
  for (const std::string& line : plane_.live().lines()) t += "live." + line + "\n";
  for (const auto& [name, value] : plane_.live().kept()) t += "kept." + name + "=" + value + "\n";
  if (tables) return t + fragments;
  std::uint64_t rows = 0, used = 0, total = 0;
  for (const WorkerProxy& w : workers_) {
    rows += w.details.rows;
    used += w.details.memory_used;
    total += w.details.memory_total;
  }
  add("rows", rows);
  add("memory_used", used);
  add("memory_total", total);
  return t + clients_text();
}

}  // namespace ndb::node
