// The rows that MariaDB's copy reads while others write the table (docs/decisions/0086-online-copy.md).
//
// They come in passes. A pass
//
//   1. reads the next rows of a scan that takes no locks, until there are none;
//   2. takes a snapshot, and learns which keys have changed up to it;
//   3. removes those keys from the copy, so that no unique value seems to be there twice;
//   4. gives MariaDB their rows in the snapshot, and the scanned rows that have never changed.
//
// So all rows of the copy are those of one moment. When the scan has ended and few keys are left, the last pass locks
// the table before its snapshot.
#pragma once
#include "server.h"

#include <deque>

#include "binding.h"
#include "cluster_lock.h"
#include "copied_keys.h"
#include "own_writers.h"

namespace ndb::mariadb {

class TableWriter;

class OnlineCopy {
 public:
  // Stops the remaining writers, once the sessions of all servers are out of the way.
  using LockTable = std::function<Failure()>;

  // no_feed, no_read_right: the writers cannot be followed. `parents`: their writers are stopped with the table's.
  static Result<std::unique_ptr<OnlineCopy>> begin(TABLE& form, const client::Table& source,
                                                   std::vector<std::string> parents, LockTable lock_table);

  // Decodes the next row into the record. False: the copy is complete, and the table is locked.
  // `copy` has taken all earlier rows.
  Result<bool> next(Binding& source, uchar* record, TableWriter& copy);
  Failure note_written(Bytes image) { return copied_keys_->note(present_key_, image); }  // of that row, in the copy
  std::uint64_t removed_rows() const { return removed_rows_; }                           // from the copy

 private:
  OnlineCopy(TABLE& form, client::Table source, std::shared_ptr<client::Cluster> cluster, LockTable lock_table);
  Failure start();
  Failure retry(const std::function<Failure()>& work);
  Result<Epoch> renew_snapshot();
  std::vector<const meta::Table*> parents_in(const meta::Catalog& catalog) const;
  bool has_scanned_rows() const { return scan_.has_value() || scanned_at_ < scanned_.size(); }

  Failure begin_pass(TableWriter& copy);
  Failure scan_ahead();
  Failure lock_if_caught_up();
  Failure remove_from_copy(const ChangedKeys::Keys& keys);
  Failure remember_for_scan(const ChangedKeys::Keys& keys);
  Result<bool> next_changed(Binding& source, uchar* record);
  Result<bool> next_scanned(Binding& source, uchar* record);

  THD* const thd_;
  const client::Table source_;
  const std::shared_ptr<client::Cluster> cluster_;
  const LockTable lock_table_;
  std::vector<std::string> parents_;
  OwnWriters own_writers_;
  handler::Transaction reader_;  // it has the snapshot of the pass
  std::optional<ChangedKeys> changed_;
  std::optional<CopiedKeys> copied_keys_;  // from the first pass on

  std::optional<client::Scan> scan_;  // until its end
  std::string scanned_;               // images with their lengths
  std::size_t scanned_at_ = 0;
  std::unordered_set<std::string> ever_changed_;  // identities, while there are scanned rows
  std::uint64_t ever_changed_bytes_ = 0;

  std::deque<std::string> keys_, images_;  // that the pass has yet to give; the images of the first keys
  std::string present_key_;
  std::uint64_t removed_rows_ = 0;
  int passes_behind_ = 0;  // that have not brought the end nearer
  bool is_last_pass_ = false;
  std::unique_ptr<ClusterLock> gate_, claim_;  // of that pass
};

}  // namespace ndb::mariadb
