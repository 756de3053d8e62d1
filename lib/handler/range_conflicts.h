// Snapshot isolation for a locking scan (snapshot_conflicts.h). It reads the range as it is and as the snapshot has it,
// without the scan's filter, and only as far as the scan's owner goes.
//
// As in InnoDB, a row that has left the range is a conflict in the primary key, but not in a secondary index, and a row
// that SKIP LOCKED passes over is none.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

class RangeConflicts {
 public:
  // `order`: of the range; null for a whole table. All three have to outlive it.
  RangeConflicts(Transaction& x, const client::Table& table, const store::SortOrder* order, Locking locking)
      : x_(x), table_(table), order_(order), locking_{locking.lock, locking.wait} {}

  Failure open(const client::ScanOptions& locked);  // only its range counts, and whether it uses a directory
  Failure check_through(Bytes image);               // the scan returns this row
  Failure check_rest();                             // the scan has ended

 private:
  struct Side {
    client::Scan scan;
    bool at_end = false;
    Bytes image;
    std::string place;
  };

  Failure start(Side& side, const CommittedRows& rows, client::ScanOptions options);
  Failure advance(Side& side);
  Result<std::uint64_t> sum_of_rest(Side& side);
  bool precedes(Bytes a, Bytes b) const { return descends_ ? a > b : a < b; }
  Failure compare_through(std::optional<Bytes> place);
  bool is_own(Bytes image) const;
  Failure check_changed(Bytes image);
  Failure discount_skipped_rows();

  Transaction& x_;
  const client::Table& table_;
  const store::SortOrder* order_;
  Locking locking_;
  Side then_, now_;
  bool descends_ = false;
  bool is_primary_ = true;
  std::uint64_t difference_ = 0;  // between the sums of the rows' hashes, in a table without an order
};

}  // namespace ndb::handler
