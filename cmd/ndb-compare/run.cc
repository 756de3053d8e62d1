#include <unistd.h>

#include <csignal>

#include "cli/exit.h"
#include "comparison.h"
#include "program.h"
#include "report.h"
#include "servers.h"

namespace ndb::compare {

namespace {

int compare_databases(const Options& options, Report& report) {
  Servers servers(options, report);
  servers.check(options.databases);
  Comparison(servers, options, report).run();
  if (report.has_undecided()) return cli::kExitUnknown;
  return report.has_differences() ? kExitDifferent : cli::kExitDone;
}

int status_after(const std::exception& error) {
  if (dynamic_cast<const UsageError*>(&error) != nullptr) return cli::kExitUsage;
  if (dynamic_cast<const Disconnected*>(&error) != nullptr) return cli::kExitUnreachable;
  return cli::kExitUnknown;
}

}  // namespace

int run(const Options& options) {
  // There is nothing to clean up: another process resumes a paused replica (replica_keeper.h).
  std::signal(SIGINT, [](int) { ::_exit(cli::kExitInterrupted); });
  Report report(options);
  try {
    return compare_databases(options, report);
  } catch (const std::exception& error) {
    report.warn(error.what());
    return status_after(error);
  }
}

}  // namespace ndb::compare
