// Keeps a binary log without ndb_log_bin honest: where it differs from the cluster, it gets an incident, at which
// replicas stop (docs/REPLICATION.md).
//
// The watch reads the change feed for the writes of other clients. A bookmark carries it over a restart: "with so many
// groups, the log is right up to this epoch". It is saved when the log is at rest, and when the server stops. A log
// that has grown since may have a commit that the cluster lacks.
#pragma once
#include "server.h"

#include "background_session.h"
#include "binlog/host.h"
#include "client/cluster.h"
#include "missed_writes.h"

namespace ndb::mariadb {

class LogWatch {
 public:
  struct Listener {
    std::function<void()> has_begun;
    std::function<void(const std::string& reason)> has_logged_incident;
  };

  explicit LogWatch(Listener listener);  // REQUIRES: the server has logged nothing since its start

  // Runs until the gate closes, or until it fails. The next call continues there.
  Failure run(BackgroundSession& session, client::Cluster& cluster);

 private:
  Failure follow(BackgroundSession& session, client::Cluster& cluster);
  Failure read(BackgroundSession& session, client::Feed& feed);
  Failure log_incident(BackgroundSession& session);
  bool is_bookmark_due();
  Failure save_bookmark(std::uint64_t groups);

  Listener listener_;
  MissedWrites missed_;
  binlog::Bookmark saved_;  // its sequence counts the groups of all domains
  std::uint64_t cluster_;
  Epoch epoch_;           // the feed has been read up to here; 0 = it begins at the present
  std::string incident_;  // the reason for one that is still to be logged
  std::uint64_t seen_groups_ = 0;
  Time seen_at_ = 0, saved_at_ = 0;
};

}  // namespace ndb::mariadb
