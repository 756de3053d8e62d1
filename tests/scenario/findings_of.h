// What `ndb-mgm why` says about a simulated cluster.
#pragma once
#include <string>

#include "sim/cluster_run.h"
#include "view/findings.h"

namespace ndb::simtest {

inline std::string findings_of(ClusterRun& run) {
  const auto status = view::parse_status(run.ask({"ndb status", {}, {}, false, {}, {}}).bulk);
  if (!status) return status.failure().sentence();
  std::string text;
  for (const view::Finding& f : view::findings(*status, {}))
    text += std::string(name_of(f.severity)) + ": " + f.sentence + "\n";
  return text;
}

}  // namespace ndb::simtest
