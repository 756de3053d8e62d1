// What a management server is started with, and what its environment does for it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "control/peers.h"

namespace ndb::mgmt {

class Issuer;

// Files that a client names (`reload config`). The core opens none itself.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;
  virtual Result<std::string> read(const std::string& path) = 0;
};

// The cluster log: a line an event, as `listen event` gives them.
class EventLog {
 public:
  virtual ~EventLog() = default;
  virtual void add(std::string_view line) = 0;
};

// Who has changed what: a line of JSON each.
class AuditLog {
 public:
  virtual ~AuditLog() = default;
  virtual void add(const std::string& line) = 0;
  virtual std::string tail(std::size_t bytes) = 0;  // whole lines
};

// A short text that outlasts the process.
class KeptText {
 public:
  virtual ~KeptText() = default;
  virtual std::string read() = 0;  // empty: there is none
  virtual Failure write(const std::string& text) = 0;
};

// Addresses of host names of the configuration. Asking never blocks: an unknown name is looked up in the background,
// and the server gets a timer event when the answer is known.
class HostNames {
 public:
  virtual ~HostNames() = default;
  // Numeric, without ports; for a name of this computer, all its addresses. None: no such host. nullopt: not yet known.
  virtual std::optional<std::vector<std::string>> addresses(const std::string& host) = 0;
};

// How a server that has ended with kExitJoin enters the cluster of its data nodes.
struct Rejoining {
  std::uint64_t cluster = 0;
  bool with_set_aside = false;  // it continues with the log that was set aside; else as a new member, with an empty one
  bool had_served = false;      // an empty cluster, so whoever started it has been told of success
  std::string config_text;      // to propose
};

struct ServerOptions {
  NodeId node = 0;
  std::uint64_t raft_id = 0;  // of the store, or a fresh random one
  std::uint64_t seed = 0;
  std::uint16_t port = 0;                       // where it really listens
  std::string config_text;                      // of the configuration file; empty = none
  std::string config_source;                    // its name
  std::string who;                              // user@host
  std::string version;                          // of the program
  std::vector<std::string> started_with;        // "name=value", of the parameters that it reads only at its start
  bool reload = false;                          // propose the file when it differs from the present generation
  std::vector<NodeId> nowait;                   // management servers that the first start does not wait for
  std::vector<control::Peers::Server> connect;  // of the connect string
  bool alone = false;         // begin with the file at once, and never look for other management servers
  bool join = false;          // never begin a cluster, and accept the configuration of the one that calls
  bool gives_way = false;     // a cluster that has not started is given up for the one of a data node that calls
  bool initial = false;       // propose the file to a started cluster, even if other servers have its configuration
  bool insists = true;        // end if the file is refused; else only log that
  std::uint64_t cluster = 0;  // with `join`: the only cluster to join; 0 = any
  std::uint64_t cluster_set_aside = 0;  // of the log that --initial has set aside; 0 = none
  bool borrows_file = false;            // `config_text` is another server's file, and counts only for a first start
  bool has_certificate = false;
  bool has_pages = false;             // it serves the status page, and so keeps the sizes of tables
  std::string page_address;           // "host:port"
  bool default_logic = true;          // the first generation gets what its file leaves open: the cluster's name
  bool node_id_checks = true;         // a node id is given only to callers from its configured host
  std::string log_name = "MgmtSrvr";  // in the lines of the cluster log
  HostNames* host_names = nullptr;    // none: names are compared as they are written
  EventLog* event_log = nullptr;      // none: the process's own log
  AuditLog* audit_log = nullptr;
  KeptText* archivers = nullptr;
  Issuer* issuer = nullptr;                       // none: there are no certificates
  std::optional<Rejoining>* rejoining = nullptr;  // set when the server ends with kExitJoin
  std::uint32_t snapshot_entries = 0;  // of the metadata log, for tests (control::MemberOptions); 0 = as many as usual

  void follow(const Rejoining& r) {
    cluster = r.cluster;
    config_text = r.config_text;
    join = reload = true;
    alone = gives_way = false;
    insists = !r.had_served;
  }
  std::uint8_t first_level = 0;  // of a new cluster, for simulated upgrades; 0 = the newest
};

inline constexpr int kExitRestart = 2;  // exit status of the machine: this server was told to restart itself
inline constexpr int kExitJoin = 3;     // .. it gives up its log: it starts again as its Rejoining says

}  // namespace ndb::mgmt
