// The thread of a server with a binary log (docs/internals/FEED.md). With ndb_log_bin it writes the cluster's changes
// there, and otherwise it logs an incident where the log misses some.
#pragma once
#include "server.h"

#include <atomic>
#include <mutex>
#include <thread>

#include "background_session.h"
#include "client/cluster.h"
#include "log_watch.h"

namespace ndb::mariadb {

class LogThread {
 public:
  // Ends a starting server whose settings cannot work. If the cluster answers, the log has begun when it returns.
  void start();
  void stop();

  Epoch epoch() const { return epoch_; }
  std::uint64_t lag_ms() const;  // 0 without ndb_log_bin
  std::string trouble() const;   // a clause about this server, for `ndb-mgm why`; empty = none

 private:
  void run();
  Failure write_log(BackgroundSession& session, client::Cluster& cluster);
  void begin_watch();
  void note_trouble(const std::string& clause);

  std::thread thread_;
  std::optional<LogWatch> watch_;  // without ndb_log_bin
  std::atomic<bool> has_begun_{false};
  std::atomic<Epoch> epoch_{0};
  std::atomic<std::uint64_t> time_ms_{0};
  mutable std::mutex mutex_;
  std::string trouble_;
  Time warned_ = 0;
};

LogThread& log_thread();

}  // namespace ndb::mariadb
