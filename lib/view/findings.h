// What is wrong with a cluster, what it is busy with, and what to do about it: one sentence each. `ndb-mgm check`
// judges by them, `ndb-mgm why` prints them.
#pragma once
#include <string>
#include <vector>

#include "view/job.h"
#include "view/status.h"

namespace ndb::view {

enum class Severity {
  info,      // goes on by itself, or is as somebody ordered it
  warning,   // the cluster serves, but has lost a reserve
  critical,  // something is not served, or soon will not be
};
std::string_view name_of(Severity severity);

struct Finding {
  Severity severity = Severity::info;
  NodeId node = 0;  // 0: not about one node
  std::string sentence;
  std::string advice;       // may be empty
  bool is_notable = false;  // a health check mentions it even if it is only information
};

struct FindingLimits {
  std::uint64_t memory_warning = 80, memory_critical = 95;  // percent of DataMemory
};

// The worst first. `jobs`: as read_jobs() gives them.
std::vector<Finding> findings(const ClusterStatus& status, const std::vector<Job>& jobs,
                              const FindingLimits& limits = {});

}  // namespace ndb::view
