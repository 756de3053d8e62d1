// What the subcommands that compare and change configurations share.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "admin/config.h"
#include "cli/tool.h"
#include "config/diff.h"

namespace ndb::cli {

// "ndb-config: new.ini: line 4: warning: ..", one line a problem, on stderr.
void print_problems(const Tool& tool, const std::string& source, const std::vector<config::Problem>& problems);

// Removes those of the problems of `next` that hold only for its text, and not for the running cluster.
void drop_outdated_warnings(Tool& tool, const config::Config& next, std::vector<config::Problem>& problems);

// Reads and parses a file ("-": standard input) and prints all its problems. Fails when it cannot be read; when it
// contains errors, `ok` is false.
struct FileConfig {
  std::string text, source;
  config::Config config;
  std::vector<config::Problem> problems;
  bool ok = false;
};
Result<FileConfig> read_config_file(Tool& tool, const std::string& path, bool for_cluster = false);

struct Comparison {
  std::vector<config::Change> changes;
  std::vector<config::Problem> problems;  // of the change, not of either text
  config::RestartPlan plan;
  std::vector<NodeId> servers;             // of the plan: they do not tell which generation they run with
  std::vector<std::string> replica_steps;  // that reach a changed NoOfReplicas
};
// Compares the cluster's name only when `to` states one. When data nodes are removed, asks the cluster for their
// states.
Comparison compare(Tool& tool, const StoredConfig& from, const config::Config& to, bool stock);
void print_comparison(const Tool& tool, const Comparison& c, const std::string& from, const std::string& to);

// --dry-run, --if-generation, --message, --accept-warnings
struct ApplyOptions {
  bool dry_run = false, accept_warnings = false;
  bool nodes_keep_values = false;  // of all parameters that could change at once
  std::set<std::string> released;  // parameters whose live and kept values the caller withdraws
  std::uint64_t if_generation = 0;
  std::string message;
  void declare(Options& o);
  Failure check(const StoredConfig& present) const;  // generation_moved
};
// Compares with `present`, checks the conditions, applies the change, and prints the next steps. The exit
// status.
int apply_text(Tool& tool, const ApplyOptions& options, const StoredConfig& present, config::Config next,
               const std::string& text, const std::string& source);
// The problems that the server's answer lists when it has refused, besides its sentence.
void print_refused(const Tool& tool, const std::string& source);
// What apply and rollback have in common: refusals of the comparison on stderr, kExitDone when nothing stands in
// the way.
int judge(const Tool& tool, const ApplyOptions& options, const Comparison& c, const std::string& source);
int report_applied(Tool& tool, const ApplyOptions& options, const Comparison& c, std::uint64_t generation,
                   bool changed);

}  // namespace ndb::cli
