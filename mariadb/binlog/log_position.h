// Makes the positions that a session sees in the binary log those of its rows.
#pragma once
#include "server.h"

#include "binlog/sql_text.h"
#include "meta/tables.h"

namespace ndb::mariadb {

class LogPosition {
 public:
  explicit LogPosition(THD* thd) : thd_(thd) {}
  ~LogPosition() { end_transaction(); }
  LogPosition(const LogPosition&) = delete;
  LogPosition& operator=(const LogPosition&) = delete;

  // For START TRANSACTION WITH CONSISTENT SNAPSHOT, under LOCK_commit_ordered.
  using TakeSnapshot = std::function<Result<Epoch>()>;
  Failure begin_snapshot(const TakeSnapshot& take);
  // A dump with a position must not have a definition that the log brings later.
  Failure check_definition(const meta::Table& t) const;

  void note_logged();  // the server's own log has the transaction, and the cluster is about to commit it
  void note_rollback() const;
  void end_transaction();

  // With ndb_log_bin, a statement that uses a position waits until the log has the earlier commits.
  void note_commit() { has_unlogged_commit_ = true; }
  void begin_query(std::string_view text);
  void continue_query();  // with its next statement
  void end_statement();

 private:
  void catch_up(Time patience);

  THD* thd_;
  std::optional<meta::Tables> tables_;  // at the snapshot's position
  bool has_read_position_ = false;      // since then
  binlog::PositionUse use_in_query_ = binlog::PositionUse::none;
  bool is_logged_ = false, has_unlogged_commit_ = false, is_behind_ = false;
};

// Of the commits that the server's own log has.
bool are_logged_commits_settled();  // none is under way in the cluster, or has failed there unnoticed
bool take_failed_logged_commit();   // one has failed since the last call

Failure await_cluster_log(THD* thd, Time patience);  // until it has all earlier commits, even if it is frozen
// Before the engine joins an XA transaction. The log cannot take back an XA PREPARE that the engine then refuses.
void let_log_prepare_last(THD* thd);

}  // namespace ndb::mariadb
