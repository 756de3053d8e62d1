// The command line of ndb-mgmd.
#pragma once
#include <optional>
#include <string>

#include "cli/security_options.h"

namespace ndb::mgmd {

struct Options {
  std::string config_file;
  std::string config_dir;
  std::string connectstring;
  std::string bind_address;
  std::string port_file;
  std::string metrics_address;
  std::string nowait_nodes;
  std::string log_name;
  std::string suffix;
  std::string log_times;
  cli::ServerSecurity security;
  unsigned node_id = 0;
  bool initial = false;
  bool reload = false;
  bool join = false;
  bool mycnf = false;
  bool skip_config_file = false;
  bool config_cache = true;
  bool default_logic = true;
  bool node_id_checks = true;
  bool private_metrics = false;
  bool no_wait = false;
  bool nodaemon = false;
  bool interactive = false;
  bool print_full_config = false;
  bool verbose = false;
  std::string format = "table";
};

// Also replaces the arguments by their translation. A result is the exit status: the program has no more to do.
std::optional<int> read_options(int* argc, char*** argv, Options& o);

}  // namespace ndb::mgmd
