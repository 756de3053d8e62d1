// What a management server determines, and what it refuses, before it creates anything: its node id, the configuration
// it starts with, and the place of its files.
//
//   stored here, no --reload   the metadata log decides; a file is not even read
//   stored here, --reload      the file is proposed when it differs; it must be good
//   nothing stored, a file     generation 1, together with the other management servers
//   nothing stored, no file    another management server of the connect string is asked, until it answers
//   --initial                  as with nothing stored; what is stored is set aside (earlier_log.h) once the file and
//                              the port are known to be good
//   --skip-config-cache        as with nothing stored, and nothing is kept
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/connect.h"
#include "cli/server_command.h"
#include "config/config.h"
#include "options.h"

namespace ndb::mgmd {

struct Refused {
  Failure failure;
};
[[noreturn]] void refuse(Failure failure);
[[noreturn]] void refuse(std::string sentence);

struct Plan {
  NodeId node = 0;
  std::string store;      // directory of the metadata log; empty = none is kept
  std::string directory;  // pid file, output, cluster log
  std::string bind;
  std::uint16_t port = 0;
  std::optional<std::pair<std::string, std::uint16_t>> web;  // where pages and metrics are served
  std::string log_destination;
  std::vector<NodeId> nowait;
  admin::ConnectString servers;
  config::Config config;
  std::string file_text;      // set when the file is to be proposed
  std::string borrowed_text;  // the file of another server that waits for the first start
  cli::ServerFacts facts;
  std::optional<cli::RunningServer> running;  // the server is already running: nothing else was checked
};

// Throws Refused. Creates nothing, and waits only for another server's configuration.
Plan make_plan(const Options& o);
// Checks that the plan works with these directories and files; throws Refused. Creates nothing.
void check_files(const Options& o, const Plan& p);
// Files that a management server makes in the directory of its store.
bool is_of_store(const std::string& name);

}  // namespace ndb::mgmd
