// The JSON about the cluster for people and tools (docs/internals/PROTOCOL.md, section 3.2), made from a catalog and
// the reports of the processes. Pure.
#pragma once
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config/config.h"
#include "meta/catalog.h"
#include "view/certificates.h"
#include "view/recovery.h"
#include "view/status.h"
#include "wire/activity.h"
#include "wire/messages.h"
#include "text/json.h"

namespace ndb::mgmt {

// What data nodes report when they are asked: newer than their last heartbeats, and more detailed.
struct Fresh {
  struct Node {
    std::uint64_t rows = 0, memory_used = 0, memory_total = 0;
    std::uint64_t clients = 0;  // with those that it does not list
    std::uint64_t disk_free = UINT64_MAX,
                  data_disk_free = UINT64_MAX;  // where its files and data files are, if it tells
    std::vector<std::string> kept;  // "name=value": former values of the configuration, until its next start
    std::vector<std::string> live;  // "name=value": set by `ndb set live`
  };
  struct Client {
    NodeId node = 0;  // 0: it has no node id
    std::string address;
    std::vector<NodeId> data_nodes;  // that it is connected to
  };
  std::map<NodeId, Node> nodes;
  std::map<std::uint64_t, Client> clients;  // by session
};
void read_fresh(std::string_view report, NodeId node, Fresh* fresh);

// What is known beyond the catalog.
struct Seen {
  std::int64_t now_s = 0;  // since 1970
  const Fresh* fresh = nullptr;
  NodeId leader = 0;        // 0 = unknown
  NodeId answering = 0;     // the server that answers
  std::string no_quorum;    // why there is no leader, if too few voters are reachable
  std::set<NodeId> voters;  // of the metadata log, as far as the answering server knows
  std::map<NodeId, bool> connected;
  std::map<NodeId, Time> silent;             // in sync and linked, but not heard for this long: not connected
  std::map<NodeId, std::uint64_t> raft_ids;  // of linked processes; a node that deletes its files gets a new one
  std::set<NodeId> too_old;                  // they call, but their program does not know the feature level
  std::set<NodeId> stopping;                 // was told to stop or to restart, and is still there
  std::set<NodeId> waiting;                  // for the order to start
  std::set<NodeId> restarting;               // of these: was told to restart
  std::map<NodeId, std::string> addresses;   // of management servers and API nodes
  std::map<NodeId, const wire::Heartbeat*> reports;  // the last ones
  std::map<NodeId, std::string> ended;               // why the process ended, in its last message, until it is back
  std::map<NodeId, std::pair<std::uint32_t, std::string>> longest_steps;  // microseconds, and in words
  std::map<NodeId, Time> silence;                                         // since the last heartbeat
  std::map<NodeId, std::vector<std::string>> started_with;                // of management servers
  std::string tls_trouble;
  bool disk_full = false;  // of the answering server
  view::Certificates certificates;
  struct Load {
    std::uint64_t reads_per_s = 0, writes_per_s = 0, read_p99_us = 0, transaction_p99_us = 0;
  };
  std::map<NodeId, std::uint64_t> disk_free;  // bytes
  std::map<NodeId, Load> loads;               // of the last second
  std::vector<wire::ClientInfo> sql_servers;
  std::vector<wire::ServerNote> server_notes;
  std::map<NodeId, std::uint64_t> failed_for_s;
  std::map<NodeId, view::NodeStatus::Health> health;
  std::vector<wire::Stranded> stranded_sql_servers;
  view::Recovery recovery;
  std::string page;  // the URL of the answering server's status page
};
// As in txn/monitoring/index_uses.h.
struct IndexUse {
  std::uint64_t index = 0, lookups = 0, rows = 0, changes = 0, thousandths = 0;
};
// What nodes report of the replicas they hold; what is missing is unknown.
struct Replica {
  std::string role;  // primary, backup, takeover, joining
  std::uint64_t rows = 0, bytes = 0, checksum = 0;
  std::uint64_t surplus = 0;     // of `rows`, those that clients read in another fragment while the table moves
  std::uint64_t disk_bytes = 0;  // in data files
  std::uint64_t slot_bytes = 0, charged_bytes = 0;  // of `bytes`: the rows alone, and all that takes DataMemory
  std::vector<IndexUse> index_uses{};
};
using Replicas = std::map<std::pair<FragmentId, NodeId>, Replica>;
// Adds the lines of one node's report about these tables: "fragment.<table>.<fragment>=<role> rows=N bytes=N checksum=N
// ..". Other lines and other words are passed over.
void read_replicas(std::string_view text, NodeId node, std::map<TableId, Replicas>* tables);

std::string status_json(const meta::Catalog& catalog, const Seen& seen);
// The list of tables, from id *next on, which begins as 0. True: it is complete.
bool write_some_tables(text::Json& j, const meta::Catalog& catalog, TableId* next);
std::string table_json(const meta::Catalog& catalog, const meta::Table& table, const Replicas& replicas);
// `limit` 0 = all. Newest first.
std::string history_json(const meta::Catalog& catalog, std::size_t limit);
// Live numbers of a running job.
struct Progress {
  bool known = false;
  std::uint64_t rows_moved = 0;
  std::uint64_t rows_per_s = 0, seconds_left = 0;  // 0 = not known
};
// What the JSON of a job and the metrics say about it.
struct JobFigures {
  std::uint64_t rows_moved = 0;
  double share = 0;  // of its work, from 0 to 1
};
JobFigures figures_of(const meta::Job& job, const Progress& progress);
std::string job_json(const meta::Job& job, const Progress& progress = {});
std::string jobs_json(const meta::Catalog& catalog, const Progress& progress);  // of the running one

}  // namespace ndb::mgmt
