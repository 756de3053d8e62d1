// What the commands that start a server (ndb-mgmd, ndb-node) have in common.
//
// A command that finds its server running checks that it is the server that was asked for: a server writes its settings
// that stay valid while it runs into its lock file. Options that matter only during the start (source of the
// configuration, nodes to wait for) are not compared.
//
// A command that starts a server returns when the server serves, when it can get no further without other nodes, or
// when it has ended, with the reason.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "cli/command_line.h"
#include "os/daemon.h"

namespace ndb::cli {

using ServerFacts = std::vector<std::pair<std::string, std::string>>;  // "data directory" -> "/var/lib/ndb"

std::string lines_of(const ServerFacts& facts);  // for the lock file

struct RunningServer {
  std::string process;     // its number
  std::string difference;  // "its data directory is '/a', not '/b'"; empty: it is the one that was asked for
};
// Nothing: the lock is free.
std::optional<RunningServer> find_running(const std::string& lock_path, const ServerFacts& asked);

// How the command ends: a sentence, or {"format_version":1,"changed":..,"node":..,"process":..,"text":..}.
void print_server(bool changed, NodeId node, const std::string& process, const std::string& sentence);

// In the command's own process: prints how the start went; the answer is the exit status.
int report_start(std::string_view program, const os::Daemon& daemon, NodeId node);
// In the server's process, when it ends: tells a waiting command why. `complaint`: the last one in its log.
void report_end(os::Daemon& daemon, const std::string& complaint, int status);

void declare_log_times(CommandLine& line, std::string* word);  // --ndb-log-timestamps

// The path without links and dots, as far as it exists.
std::string real_path(const std::string& path);

}  // namespace ndb::cli
