// Pauses, crashes and one-sided cuts of SQL servers, shorter and longer than a lease.
#pragma once
#include "cluster_run.h"

namespace ndb::simtest {

// Of each server: its own process, and then those that only carry a connection.
using ServerProcesses = std::vector<std::vector<sim::ProcessId>>;

void strike_servers(ClusterRun& run, const ServerProcesses& all);  // until the run is quiet

}  // namespace ndb::simtest
