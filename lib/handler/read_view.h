// What the reads of a Transaction see if they take no lock: the newest rows, the moment of its isolation level, or an
// explicit snapshot. A moment and a snapshot are independent of the transaction's begin() and end().
#pragma once
#include "handler/committed_rows.h"
#include "handler/snapshot_conflicts.h"

namespace ndb::handler {

class Transaction;

class ReadView {
 public:
  explicit ReadView(Transaction& x) : x_(x) {}
  ReadView(const ReadView&) = delete;
  ReadView& operator=(const ReadView&) = delete;

  // ---- reads
  CommittedRows committed();  // as the snapshot or the level has them
  CommittedRows newest() const;
  // Where the long values of a row are read: those of a locked or own row are the newest ones.
  CommittedRows values_of(const client::Table& table, Bytes image, bool locked);

  // ---- the moment (docs/TRANSACTIONS.md); the first read chooses it
  Result<Epoch> fix_moment();
  bool has_moment() const { return moment_ != nullptr && moment_->epoch() != 0; }
  bool has_written_since_moment() const { return has_moment() && has_written_; }  // it may say yes in vain
  void end_statement();  // below repeatable_read, the next one gets a new moment

  // ---- snapshot isolation (snapshot_conflicts.h)
  void detect_conflicts(bool on) { detects_conflicts_ = on; }
  bool detects_conflicts() const { return detects_conflicts_; }
  // Null: it detects none, or has no moment yet.
  SnapshotConflicts* conflicts() { return detects_conflicts_ && has_moment() ? &conflicts_of_moment() : nullptr; }
  Failure check_locked(const client::Table& table, Bytes key, Bytes image) {
    return conflicts() != nullptr ? conflicts()->check_locked(table, key, image) : Failure{};
  }

  // ---- snapshots
  // Until end_snapshot(), reads see one moment of the cluster, and writes and locks fail with read_only_snapshot.
  // Returns its epoch. REQUIRES: no own writes.
  Result<Epoch> begin_snapshot();
  void end_snapshot() { snapshot_.reset(), moment_.reset(), conflicts_.reset(); }  // also the moment of its level
  bool has_snapshot() const { return snapshot_ != nullptr; }

  // ---- for the transaction, its writes and its locks
  void follow(std::shared_ptr<client::Snapshot> moment) { moment_ = std::move(moment); }
  void note_write() { has_written_ = true; }
  void note_unlock();  // some locks or all of them have ended

 private:
  SnapshotConflicts& conflicts_of_moment();

  Transaction& x_;
  std::shared_ptr<client::Snapshot> snapshot_, moment_;
  bool has_written_ = false;  // since end_statement() last dropped a moment
  bool detects_conflicts_ = false;
  std::unique_ptr<SnapshotConflicts> conflicts_;
};

}  // namespace ndb::handler
