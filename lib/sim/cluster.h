// A whole cluster in a simulated world: management servers, data nodes, clients and an operator. Each process is the
// real machine of the product on simulated links, clocks and disks.
//
// Hosts: m1.. (management, text port 1186), n1.. (data nodes, port 2202), c1.. (clients), op.
// Node ids: data nodes 1.., management servers 145.., so that all fit any number of spares.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "mgmt/server.h"
#include "node/node.h"
#include "sim/client_process.h"
#include "sim/log_disk.h"
#include "sim/memory_backups.h"
#include "sim/metadata_checks.h"
#include "sim/nemesis.h"
#include "sim/operator.h"
#include "sim/row_disks.h"
#include "sim/world.h"

namespace ndb::sim {

struct ClusterSettings {
  std::uint32_t management = 1;
  std::uint32_t replicas = 2;
  std::uint32_t groups = 1;  // node groups of the first start
  std::uint32_t spares = 0;  // data nodes with NodeGroup=65536
  std::uint8_t workers = 1;
  bool worker_links = false;  // several workers: each has links of its own, to clients and to other workers
  bool uneven = false;  // every second node has two workers instead of more, and those of every third share a thread
  std::uint32_t data_memory_mib = 16;
  std::uint32_t lock_wait_ms = 300;
  bool diskless = false;  // rows in memory only: a group lives as long as one of its members
  bool before_images = false;
  std::uint32_t redo_files = 4;                              // of a worker's redo log: NoOfFragmentLogFiles
  std::uint32_t redo_file_kib = 256;                         // and FragmentLogFileSize, without the header
  std::uint32_t epoch_ms = 2000;                             // TimeBetweenGlobalCheckpoints
  std::uint32_t tables_at_once = limits::kMetaTablesAtOnce;  // whose roles change in one step
  std::uint32_t slice_rows = limits::kSliceRowsMin;          // of a transaction in one step (txn/slice.h)
  std::uint32_t snapshot_entries = 0;                        // of the metadata log; 0 = as in the product
  bool full_disks = false;                                   // the disk of every fourth data node is full for a while
  std::uint32_t disk_timeout_ms =
      0;  // TimeBetweenGlobalCheckpointsTimeout; 0 = the default, and the nemesis hangs no disk
  // Data files hold a few hundred small segments, and the cache a few rows.
  store::ValueLogOptions value_log{.segment_bytes = 2048, .cache_bytes = 1024, .shrunk_by = 512, .eager = true};
  bool disk_tables = false;              // workloads keep their rows in data files
  double read_faults = 0;                // the chance that a read of a data file fails, or returns wrong bytes
  std::uint32_t client_interval_ms = 0;  // HeartbeatIntervalDbApi; 0 = the default
  const char* parameters = "";           // further lines of [ndbd default]
  std::vector<std::uint32_t> zones{};    // LocationDomainId by process: the management servers, then the data nodes
  std::uint8_t first_level = 0;          // the feature level; 0 = the newest. An old one rises before any node joins
  bool default_leases = false;           // else those of data nodes are the shortest, unless `parameters` sets them
  std::uint8_t workers_of(NodeId id) const { return uneven && id % 2 == 0 && workers > 2 ? std::uint8_t{2} : workers; }
  bool worker_links_of(NodeId id) const { return worker_links && !(uneven && id % 3 == 0); }
  static ClusterSettings draw(Prng& prng);
};

class Cluster {
 public:
  Cluster(World& world, std::uint64_t seed, ClusterSettings settings);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Starts every process and waits for the first start of the cluster, without faults: false (and the world has failed)
  // when it takes longer than `limit`.
  bool start(Time limit);
  ProcessId add_client(Actor& actor, Time deadline, bool outlives_nodes = true);
  Operator& op() { return *operator_; }  // lives as long as the cluster: nothing kills the operator
  ProcessId operator_process() const { return operator_process_; }

  const ClusterSettings& settings() const { return settings_; }
  const std::vector<ProcessId>& management() const { return management_; }
  const std::vector<ProcessId>& data() const { return data_; }  // data()[i] is node i + 1
  const std::vector<ProcessId>& clients() const { return clients_; }
  std::uint32_t data_nodes() const { return settings_.groups * settings_.replicas + settings_.spares; }
  node::Node* data_node(NodeId id) const;       // nullptr: it does not run
  mgmt::Server* server(std::uint32_t i) const;  // from 0
  // The newest catalog that any process has.
  std::shared_ptr<const meta::Catalog> newest() const;
  // Runs, and is in sync by the newest catalog in its present incarnation.
  bool serves(NodeId id) const { return serves(id, *newest()); }
  // Every data node of a group (and, once it was in sync, every spare) serves, every process has the newest catalog.
  bool healthy() const;
  std::string describe() const;

  // For the nemesis: no group loses its last member. That would lose acknowledged rows: all of them without disks, with
  // disks those later than the durable epoch.
  bool may(Fault f, ProcessId p) const;
  // Serving processes that hold the rows of `p`; *lonely: there are none, and its rows count.
  std::vector<ProcessId> successors(ProcessId p, bool* lonely) const;
  NemesisOptions nemesis_options();
  // The same for checks that know about durability: with disks, groups and whole clusters may lose all their members.
  NemesisOptions ruthless_options();
  // Kills a data node and removes its files; its next start is an initial one. Only when another member of its group
  // is in sync: otherwise false, and nothing happens.
  bool lose_files(NodeId id);
  // The same, and it comes back with so many workers.
  bool change_workers(NodeId id, std::uint8_t workers);
  std::uint8_t workers_of(NodeId id) const { return processes_[data_[id - 1u]].workers; }
  // Kills a management server. Its next start reads a file with these further lines of [ndbd default], and lacks the
  // metadata log: --initial has set it aside, or it is lost.
  enum class Forgets : std::uint8_t { by_initial, by_loss };
  void make_server_forget(std::uint32_t i, Forgets how, const char* parameters);
  // Stops a quiet cluster, and starts it from metadata logs in which the indexes of the table do not end with its
  // primary key, as if an early release had made it. False: the world has failed. REQUIRES: the data nodes have disks.
  bool give_old_indexes(const std::string& table, Time limit);
  // Lets these disks of a process hang, and the others answer. Bit w stands for that of worker w.
  static constexpr std::uint32_t kLogDisk = 1u << 31, kAllDisks = UINT32_MAX;
  void hang_disks(ProcessId p, std::uint32_t disks);
  void slow_disks(ProcessId p, std::uint32_t disks, Time more);  // likewise: each of their requests takes longer
  void fill_disks(NodeId id, bool full) { processes_[data_[id - 1u]].rows->set_full(full); }
  MemoryDisk& redo_disk(NodeId id, WorkerId w) { return processes_[data_[id - 1u]].rows->disk(w); }
  MemoryDataFiles& data_files(NodeId id, WorkerId w) { return processes_[data_[id - 1u]].rows->data_files(w); }
  bool log_survives_loss(NodeId id);
  std::uint64_t restarts() const { return restarts_; }      // of the whole cluster from its disks
  bool lost_files() const { return lost_files_; }           // of any data node
  Epoch restored_epoch() const { return restored_epoch_; }  // by the last of them

  // Waits until the cluster is healthy and no log holds an entry that is not applied yet; fails the world after
  // `limit`.
  bool await_health(Time limit);
  // Without traffic: every row is where the distribution says and nowhere else, and all replicas of a fragment are
  // equal. Fails the world otherwise. Returns the number of rows of this table in primaries.
  std::uint64_t check_rows(const std::string& table);
  // Every replica that holds the row with this key, for failure messages.
  std::string whereabouts(TableId table, Bytes key, std::uint64_t hash) const;
  MetadataChecks& metadata() { return checks_; }
  const BackupParts& backup_parts() const { return backup_parts_; }  // of all data nodes

 private:
  bool serves(NodeId id, const meta::Catalog& newest) const;
  static std::string members_of(const log::Log& log);
  struct Files : mgmt::ConfigFiles {
    Result<std::string> read(const std::string& path) override {
      return Failure{Error::os_failed, "no such file: " + path};
    }
  };
  struct Process {
    std::unique_ptr<LogDisk> disk;
    std::unique_ptr<RowDisks> rows;                       // of a data node that is not diskless
    std::vector<std::unique_ptr<MemoryBackups>> backups;  // of a data node's workers, also of former ones
    std::uint8_t workers = 0;
    std::uint32_t incomplete = 0;  // its files were lost, and the metadata log may still miss its vote
    std::uint64_t raft_id = 0;
    const meta::Catalog* seen = nullptr;
    std::shared_ptr<const meta::Catalog> keep;  // so that `seen` is not used for another one
    std::string last_words;
    std::uint64_t forgotten = 0;  // the cluster that a management server has forgotten and not rejoined
    bool set_aside = false;       // it has that cluster's log
    // For its next start; the server keeps the address.
    std::unique_ptr<std::optional<mgmt::Rejoining>> rejoining = std::make_unique<std::optional<mgmt::Rejoining>>();
  };
  void add_management(std::uint32_t i);
  void add_data(NodeId id);
  void set_workers(NodeId id, std::uint8_t workers);
  ProcessSpec spec_for(std::string name, std::string host, std::uint16_t port, bool text);
  void stepped(ProcessId p);
  void lost(ProcessId p, bool power);
  void look_for_restarts(const meta::Catalog& c);
  void exited(ProcessId p, int status);
  std::uint64_t raft_id(ProcessId p);
  std::string config_text() const;
  bool check_fragment(const meta::Catalog& c, const meta::Table& t, FragmentId f, std::uint64_t* rows);
  const control::Member* member_of(ProcessId p) const;  // nullptr: it does not run
  bool all_applied() const;
  std::vector<ProcessId> beyond_firewall(ProcessId p, Prng& prng) const;

  World& world_;
  Prng prng_;
  ClusterSettings settings_;
  MetadataChecks checks_;
  Files files_;
  std::vector<ProcessId> management_, data_, clients_;
  BackupParts backup_parts_;
  std::vector<Process> processes_;  // by ProcessId; clients have none of it
  View restart_seen_ = 0;
  Epoch durable_seen_ = 0;
  std::uint64_t restarts_ = 0;
  bool lost_files_ = false;
  Epoch restored_epoch_ = 0;
  Operator* operator_ = nullptr;
  ProcessId operator_process_ = 0;
};

}  // namespace ndb::sim
