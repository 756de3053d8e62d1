// Makes the positions that a session sees in the binary log those of its rows.
#pragma once
#include "server.h"

#include "meta/tables.h"

namespace ndb::mariadb {

class LogPosition {
 public:
  explicit LogPosition(THD* thd) : thd_(thd) {}
  ~LogPosition() { end_transaction(); }
  LogPosition(const LogPosition&) = delete;
  LogPosition& operator=(const LogPosition&) = delete;

  // For START TRANSACTION WITH CONSISTENT SNAPSHOT, under LOCK_commit_ordered. `take` may be called again.
  using TakeSnapshot = std::function<Result<Epoch>()>;
  Failure begin_snapshot(const TakeSnapshot& take);
  // A dump must not have a definition that the log brings later.
  Failure check_definition(const meta::Table& t) const;

  void note_logged();  // the server's own log has the transaction, and the cluster is about to commit it
  void end_transaction();

 private:
  Failure meet_cluster_log(const TakeSnapshot& take);

  THD* thd_;
  std::optional<meta::Tables> tables_;  // at the snapshot's position
  bool is_logged_ = false;
};

Failure await_cluster_log(THD* thd, Time patience);  // until it has all earlier commits
// A replica that comes from another server may be ahead, and MariaDB would refuse it.
void catch_up_with_replica(THD* thd);
void await_reset_log(THD* thd);  // after a statement; RESET MASTER returns when the log has its position again
// Before the engine joins an XA transaction. The log cannot take back an XA PREPARE that the engine then refuses.
void let_log_prepare_last(THD* thd);

}  // namespace ndb::mariadb
