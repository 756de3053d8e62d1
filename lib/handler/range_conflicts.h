// Snapshot isolation for a locking scan (snapshot_conflicts.h). It reads the range as it is and as the snapshot has it,
// without the scan's filter, and only as far as the scan's owner goes.
//
// As in InnoDB, a row that has left the range is a conflict in the primary key, but not in a secondary index.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

class RangeConflicts {
 public:
  // `order`: of the range; null for a whole table. All three have to outlive it.
  RangeConflicts(Transaction& x, const client::Table& table, const store::SortOrder* order)
      : x_(x), table_(table), order_(order) {}

  Failure open(const std::optional<client::RangeOptions>& range);
  Failure check_through(Bytes image);  // the scan returns this row
  Failure check_rest();                // the scan has ended

 private:
  struct Side {
    client::Scan scan;
    bool at_end = false;
    Bytes image;
    std::string place;
  };

  Failure advance(Side& side);
  Result<std::uint64_t> sum_of_rest(Side& side);
  bool precedes(Bytes a, Bytes b) const { return descends_ ? a > b : a < b; }
  Failure compare_through(std::optional<Bytes> place);

  Transaction& x_;
  const client::Table& table_;
  const store::SortOrder* order_;
  Side then_, now_;
  bool descends_ = false;
  bool is_primary_ = true;
  bool differs_ = false;  // somewhere in a table without an order
};

}  // namespace ndb::handler
