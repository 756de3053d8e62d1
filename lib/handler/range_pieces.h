// Locks the range of a scan a piece at a time, for an owner that may stop after any row: it looks how far the next rows
// reach, and locks up to there. The pieces grow, so a long scan takes few of them. A piece that meets a lock shrinks
// again, so the scan waits only at a row that its owner has asked for.
//
// If the transaction locks no ranges, it awaits the writers of each piece instead (Locking::awaits_writers).
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

class RangePieces {
 public:
  // `order`: of the range. Null: all of it is one piece. The first two have to outlive it.
  RangePieces(Transaction& x, const client::Table& table, client::ScanOptions options, const store::SortOrder* order,
              bool may_use_directory);

  bool at_end() const { return at_end_; }
  // Returns the scan of that piece, which is needless if its rows have come with the lock. It uses the index's
  // directory only if the lock is there.
  Result<client::ScanOptions> lock_next(Locking locking, LockSet::RowsOfRange* rows = nullptr);
  Bytes reached() const { return reached_; }  // the last sort key of that piece. REQUIRES: !at_end()

 private:
  Failure look_ahead();
  std::pair<client::ScanOptions, client::ScanOptions> split() const;  // into that piece and the rest
  Result<LockSet::RowsOfRange> lock(client::ScanOptions& piece, Locking locking);

  Transaction& x_;
  const client::Table& table_;
  client::ScanOptions rest_;
  const store::SortOrder* order_;
  const bool may_use_directory_;
  std::uint32_t rows_;  // in the next piece
  std::string reached_;
  bool is_first_ = true;
  bool at_end_ = false;
};

}  // namespace ndb::handler
