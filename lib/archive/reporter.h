// Tells every management server once a second how far an archive is, so that `ndb-mgm check` and the metrics notice a
// dead or late archiver. It has its own thread: a server that does not answer must not delay the archive.
#pragma once
#include <functional>
#include <thread>

#include "admin/client.h"
#include "view/recovery.h"

namespace ndb::archive {

class Reporter {
 public:
  using State = std::function<view::ArchiverState()>;  // called in its thread
  // Returns after the first report.
  Reporter(const std::string& connectstring, std::uint64_t cluster, State state);

 private:
  std::jthread thread_;
};

// Tells the servers that this archive was stopped on purpose. Fails if one of them was not told.
Failure report_stop(const std::string& connectstring, const std::string& directory);

}  // namespace ndb::archive
