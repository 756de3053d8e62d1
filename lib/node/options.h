// What a data node is started with.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "config/settings.h"
#include "control/peers.h"
#include "feed/backup_files.h"
#include "store/disk.h"
#include "engine/memory.h"
#include "engine/value_log.h"
#include "wire/inspection.h"

namespace ndb::node {

struct NodeOptions {
  NodeId node = 0;
  std::uint64_t raft_id = 0;
  std::uint64_t seed = 0;
  std::vector<control::Peers::Server> servers;     // management servers to begin with
  std::vector<control::Peers::Server> configured;  // all of them; called if those lead to no leader
  std::string address;                             // where other processes reach our port
  std::uint16_t port = 0;
  std::uint8_t workers = 1;
  std::uint64_t generation = 0;    // of the configuration that the process was started with; 0 = the catalog's
  bool worker_links = false;       // several workers have threads: each takes clients on links of its own
  std::uint64_t memory_bytes = 0;  // 0 = DataMemory of the configuration
  store::Memory::Ahead memory_ahead;
  std::function<std::uint64_t()> host_memory;             // the bytes that the process can get; empty, or 0: unknown
  std::function<std::uint64_t()> free_disk;               // the bytes that are free where its files are; empty: unknown
  std::function<std::uint64_t()> free_data_disk;          // the same for data files that have a directory of their own
  std::function<bool(const std::string& name)> has_file;  // in one of its directories; may be empty
  std::uint64_t disk_cluster = 0;                         // the cluster that these files belong to
  std::vector<store::Disk*> disks;                        // one for each worker, or none: rows in memory only
  std::vector<feed::BackupFiles*> backup_files;           // the same, for backups
  std::vector<store::DataFiles*> data_files;              // the same, for Disk Data
  store::ValueLogOptions value_log;                       // of each worker
  std::uint64_t last_backup = 0;       // the highest id of a backup in the node's directory; 0 = none
  bool has_rows = false;               // the disks hold something
  bool accepts_older_epoch = false;    // than the last one that the disks know to be durable
  Version committed = 0;               // in the metadata log, as a management server has said
  std::vector<NodeId> nowait;          // a start of the cluster does not wait for these
  bool nostart = false;                // wait for a start order before asking for admission
  Time start_failure = kNever;         // a start that takes this long is given up
  std::uint32_t snapshot_entries = 0;  // of the metadata log, for tests (control::MemberOptions); 0 = as many as usual
  std::uint32_t tables_at_once = limits::kMetaTablesAtOnce;  // for tests, too (txn::WorkerOptions)
  std::uint32_t slice_rows = limits::kSliceRowsMin;          // the same
  // As os::BackupFinder::find(). Empty: there are no files.
  using FileSizes = std::map<std::string, std::uint64_t>;
  std::function<std::optional<FileSizes>(std::uint64_t id, const std::string& directory)> backup_sizes;
  // Keeps the management servers for the next start, without waiting. Returns why its last attempt has failed, if so.
  std::function<std::string(const std::vector<control::Peers::Server>& all, bool are_named)> remember_servers;
  bool follows_stop = false;  // as in meta::NodeJoins

  wire::Process process;  // for ndbinfo

  std::uint64_t memory_each() const {  // of a worker, until the configuration is known
    return (memory_bytes != 0 ? memory_bytes : config::Settings().data_memory) / workers;
  }
};

}  // namespace ndb::node
