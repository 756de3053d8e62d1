// The first committed rows of a range, if the transaction has changed them all. Later scans of that range begin behind
// them. A transaction that takes row after row from a queue would otherwise fetch all that it has deleted, each time.
//
// Unless a snapshot or a range lock keeps new rows out, the data nodes first count the rows of the prefix. The known
// ones are locked and cannot have left it, so an equal count proves that there is no other.
#pragma once
#include "handler/committed_rows.h"
#include "handler/own_rows.h"

namespace ndb::handler {

class ShadowedPrefix {
 public:
  // `is_stable`: no row can enter the scanned part before the transaction ends. REQUIRES: the scan has a range.
  ShadowedPrefix(OwnRows& changed, const client::ScanOptions& scan, client::Lock lock, bool is_stable);

  Failure skip(const CommittedRows& rows, const client::Table& table, client::ScanOptions* scan);  // narrows the scan
  void extend(const store::SortOrder& order, Bytes image);  // by the next committed row of that scan
  client::Lock lock() const { return lock_; }

 private:
  std::shared_ptr<OwnRows::ShadowedPrefixes> known_;
  std::string description_;
  client::Lock lock_;
  bool is_stable_;
  std::uint64_t rows_ = 0;
};

}  // namespace ndb::handler
