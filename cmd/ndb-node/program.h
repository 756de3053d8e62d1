// The options of `ndb-node`, and the settings it determines before it joins the cluster.
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "admin/connect.h"
#include "cli/security_options.h"
#include "config/settings.h"
#include "control/peers.h"
#include "store/disk.h"
#include "scheduling.h"

namespace ndb::node_program {

struct Options {
  std::string connectstring;
  unsigned node_id = 0;
  std::string data_dir;
  std::string bind_address;
  std::string port_file;
  std::string nowait_nodes;
  std::string worker_threads = "auto";
  std::string log_times;
  cli::ServerSecurity security;
  int connect_retries = 12;
  int connect_retry_delay_s = 5;
  bool initial = false;
  bool force = false;
  bool force_quorum = false;
  bool force_older_epoch = false;
  bool nostart = false;
  bool no_wait = false;
  bool nodaemon = false;
  bool foreground = false;
  bool check_files = false;
  std::string dump;  // a file
  std::string format = "table";
};

// What this node needs to know of the configuration and of the cluster.
struct Settings : config::Settings {
  std::uint64_t cluster = 0;
  std::uint64_t generation = 0;  // of the configuration
  std::string running_at;        // where a process with this node's id runs, according to the management server
  bool last_copy = false;        // no running node is known to have its rows
  std::string no_room{};         // why the rows of its group would not fit if it fetched them anew
  bool led = false;              // the metadata log has a leader
  bool provisional = false;      // the server's cluster has not started yet, and may give way to this node's
  Version committed = 0;         // the management server has applied this entry of the metadata log
  bool keeps_layout = false;     // place, redo log and workers are those of its files, not of the configuration
  std::vector<control::Peers::Server> servers{};  // to call besides those of the connect string
  std::vector<control::Peers::Server> configured{};
  std::uint32_t first_replicas = 0;  // from its files: NoOfReplicas of the first start, which a server's file may have
  HostShare host_share{};
  store::RedoLayout redo() const { return {redo_file_bytes, redo_files}; }
};

// Asks the management servers; retries for as long as the operator allowed.
Result<Settings> fetch_settings(const admin::ConnectString& servers, NodeId id, const Options& o);
// For --force-quorum: from the node's own metadata file. Refuses while the cluster has a leader.
Result<Settings> stored_settings(const admin::ConnectString& servers, NodeId id, const Options& o);

// Prints one sentence in the requested format; returns the exit status.
int complain(const Failure& failure, int status = 1);
int complain(const std::string& sentence, int status = 1);

int run(const Options& o, int argc, char** argv);  // run.cc: the data node itself
int check_files(const Options& o);                 // files.cc: --check-files
int dump_file(const std::string& path);            // dump.cc: --dump

// "<data directory>/ndb_3_fs"
std::string file_system_of(const std::string& data_dir, NodeId id);

}  // namespace ndb::node_program
