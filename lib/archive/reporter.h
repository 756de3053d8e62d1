// Tells the cluster how far an archive is, so that `ndb-mgm check` and the metrics know what a restore could reach, and
// notice a dead or late archiver. It has its own thread: a server that does not answer must not delay the archive.
//
// One management server puts each report into the metadata log.
#pragma once
#include <functional>
#include <thread>

#include "admin/client.h"
#include "view/recovery.h"

namespace ndb::archive {

class Reporter {
 public:
  // Both are called in its thread. `version` is that of the last catalog that has had a report.
  using State = std::function<meta::Archiver()>;
  using Findings = std::function<std::vector<meta::Inspection>(Version version)>;
  // Returns after the first report. The destructor makes a last one.
  Reporter(const std::string& connectstring, std::uint64_t cluster, State state, Findings findings);

 private:
  std::jthread thread_;
};

// Tells the servers that this archive was stopped on purpose. Fails if one of them was not told.
Failure report_stop(const std::string& connectstring, const std::string& directory);

}  // namespace ndb::archive
