// The tables about nodes and their workers.
#include <cstring>
#include <map>

#include "info/rows.h"

namespace ndb::info {

namespace {

bool is_running_data_node(const view::NodeStatus& n) { return n.data() && n.connected; }

const char* node_type_word(const view::NodeStatus& n) { return n.data() ? "NDB" : n.type == "mgm" ? "MGM" : "API"; }

const char* status_word(const view::ClusterStatus& status, const view::NodeStatus& n) {
  if (n.stopping) return "STOPPING_1";
  if (n.state == "in_sync") return status.single_user != 0 ? "SINGLEUSER" : "STARTED";
  return n.state == "joining" ? "STARTING" : "CMVMI";
}

// Of one worker of each node that tells them. These tables are most needed when no data node does.
std::map<NodeId, wire::WorkerFigures> figures_by_node(client::Cluster& cluster) {
  std::map<NodeId, wire::WorkerFigures> by_node;
  if (const auto figures = client::inspect_figures(cluster)) {
    for (const auto& item : figures->items) by_node.emplace(item.node, item.value);
  }
  return by_node;
}

}  // namespace

Failure fill_nodes(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  const auto figures = figures_by_node(sources.cluster);
  for (const view::NodeStatus& n : status->nodes) {
    if (!is_running_data_node(n)) continue;
    const auto own = figures.find(n.id);
    const auto uptime = own == figures.end() ? std::nullopt : std::optional(+own->second.uptime_s);
    add_row(out, n.id, uptime, status_word(*status, n), n.state == "in_sync" ? 0 : n.phase, if_any(n.generation));
  }
  return {};
}

Failure fill_processes(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  const auto figures = figures_by_node(sources.cluster);
  for (const view::NodeStatus& n : status->nodes) {
    if (!n.connected || std::ranges::count(status->sql_servers, n.id, &wire::ClientInfo::node) != 0) continue;
    const auto own = figures.find(n.id);
    const wire::Process p = own == figures.end() ? wire::Process{} : own->second.process;
    const std::string version(p.version, ::strnlen(p.version, sizeof p.version));
    const std::string_view program = n.data() ? "ndb-node" : n.type == "mgm" ? "ndb-mgmd" : "";
    const std::string host = n.address.empty() ? n.host : n.address;
    const std::string uri = "ndb://" + (host.find(':') == host.npos ? host : "[" + host + "]") +
                            (n.port == 0 ? "" : fmt::format(":{}", n.port));
    add_row(out, n.id, node_type_word(n), if_any(version), if_any(p.id), kNull, if_any(program),
            if_any(host.empty() ? "" : uri));
  }
  for (const wire::ClientInfo& s : status->sql_servers) {
    add_row(out, s.node, "API", kNull, s.name.process, kNull, s.name.program,
            fmt::format("mysql://{}:{}", view::host_of_address(s.address), s.name.sql_port));
  }
  return {};
}

// The metadata log takes the place of NDB's ring of heartbeats and of its arbitrator.
Failure fill_membership(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  for (const view::NodeStatus& n : status->nodes) {
    if (!is_running_data_node(n) || n.state == "not_started") continue;
    add_row(out, n.id, n.group, kNull, kNull, if_any(status->leader), kNull, kNull, kNull, kNull, kNull, kNull, kNull,
            kNull, kNull);
  }
  return {};
}

Failure fill_memoryusage(const Sources& sources, Contents* out) {
  const auto status = sources.management.fresh_status();
  if (!status) return status.failure();
  for (const view::NodeStatus& n : status->nodes) {
    if (!is_running_data_node(n) || !n.memory_used || !n.memory_total) continue;
    add_row(out, n.id, "Data memory", *n.memory_used, pages_of(*n.memory_used), *n.memory_total,
            pages_of(*n.memory_total));
  }
  return {};
}

Failure fill_counters(const Sources& sources, Contents* out) {
  const auto figures = client::inspect_figures(sources.cluster);
  if (!figures) return figures.failure();
  for (const auto& item : figures->items) {
    const wire::WorkerFigures& f = item.value;
    const auto add = [&](const char* block, int id, const char* name, std::uint64_t count) {
      add_row(out, item.node, block, item.worker, if_any(id), name, count);
    };
    add("DBTC", 2, "TRANSACTIONS", f.commits + f.aborts);
    add("DBTC", 3, "COMMITS", f.commits);
    add("DBTC", 4, "READS", f.reads);
    add("DBTC", 6, "WRITES", f.writes);
    add("DBTC", 7, "ABORTS", f.aborts);
    add("DBLQH", 10, "OPERATIONS", f.reads + f.writes);
    add("DBLQH", 0, "LOCK_WAITS", f.lock_waits);
    add("DBLQH", 0, "FRAGMENT_SCANS", f.scans);
    add("DBLQH", 0, "ROWS_SCANNED", f.scanned_rows);
    add("DBLQH", 0, "ROWS_COPIED", f.copied_rows);
    add("DBLQH", 0, "ROWS_MOVED", f.moved_rows);
    add("DBSPJ", 0, "SCAN_BATCHES_RETURNED", f.lookup_calls);
    add("DBSPJ", 0, "RANGE_SCANS_RECEIVED", f.lookup_keys);
    add("DBSPJ", 0, "SCAN_ROWS_RETURNED", f.lookup_rows);
  }
  warn_of_gaps(*figures, out);
  return {};
}

Failure fill_logspaces(const Sources& sources, Contents* out) {
  const auto figures = client::inspect_figures(sources.cluster);
  if (!figures) return figures.failure();
  for (const auto& [node, worker, f] : figures->items) {
    if (f.redo_bytes != 0) add_row(out, node, "REDO", 0, worker, f.redo_bytes, f.redo_used_bytes);
  }
  warn_of_gaps(*figures, out);
  return {};
}

Failure fill_config_nodes(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  for (const view::NodeStatus& n : status->nodes) add_row(out, n.id, node_type_word(n), n.host);
  return {};
}

}  // namespace ndb::info
