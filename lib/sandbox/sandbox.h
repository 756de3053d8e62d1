// A cluster in one directory, on the loopback interface. Everything here is done by running the other tools.
//
// A call that fails or is interrupted ends the servers that it has started.
#pragma once
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "os/child.h"
#include "sandbox/directory.h"
#include "sandbox/interruption.h"
#include "sandbox/sql_servers.h"
#include "view/status.h"

namespace ndb::sandbox {

class Sandbox {
 public:
  struct Options {
    std::string directory;
    std::string password_file;                     // of encrypted files; may be empty
    std::function<void(std::string_view)> note{};  // hears what a slow step waits for
  };
  Sandbox(Options options, Interruption& interruption);
  const Directory& directory() const { return directory_; }
  const SqlServers& sql_servers() const { return sql_; }

  struct Started {
    bool changed = false;
    std::vector<NodeId> data_nodes;
    std::uint64_t replicas = 0;
    std::string page;  // the address of the status page
  };
  // Makes the sandbox if there is none, and starts those of its servers that do not run. It then has at least so many
  // SQL servers.
  Result<Started> start(const Shape& given, std::uint64_t sql_servers);
  // Configures and starts more data nodes, in no node group; Shape::kNotGiven: enough for one, or none beside new SQL
  // servers.
  Result<Started> add(std::uint64_t nodes, std::uint64_t sql_servers);
  // Both: whether there was something to do.
  Result<bool> stop();
  Result<bool> destroy();

  Result<std::string> connectstring() const;  // fails unless the management server runs

 private:
  Result<os::Fd> lock();
  // Asks again and again; a step that takes long says what it waits for.
  Failure await(const std::string& what, const std::function<Result<bool>()>& done);
  Result<std::string> ask(std::vector<std::string> words);  // runs a tool on this cluster, and returns its output
  Result<view::ClusterStatus> status();
  Result<view::ClusterStatus> known_status();
  enum class Refusals { fatal, expected };  // a fatal one ends the other servers, too
  Failure launch(const std::vector<NodeId>& servers, Refusals refusals = Refusals::fatal);
  Failure await_data_nodes(const std::vector<NodeId>& nodes);
  Failure start_servers(Started* started);
  Failure configure(const std::vector<NodeId>& nodes);
  Failure shut_down();
  void kill(const std::function<bool(NodeId)>& chosen);
  void kill_all(const std::vector<pid_t>& processes);
  void kill_launched();

  static Failure check_sql_servers(std::uint64_t wanted);
  Failure install_sql_servers(unsigned wanted);
  Failure start_sql_servers(unsigned wanted, Started* started);
  Failure stop_sql_servers();
  void kill_sql_servers(const std::function<bool(unsigned)>& chosen);

  Options options_;
  Interruption& interruption_;
  Directory directory_;
  SqlServers sql_;
  bool made_ = false;          // by this object
  std::set<NodeId> launched_;  // likewise
};

}  // namespace ndb::sandbox
