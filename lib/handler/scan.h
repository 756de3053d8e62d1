// A scan within a transaction of the C++ API. It sees what the transaction has written before start(), and can lock the
// rows that it returns. With ScanOptions::range, all rows come in the order of the index.
//
//   handler::Scan jobs(*cluster, x);
//   Failure f = jobs.start(table, options, {Lock::exclusive, Wait::skip});  // FOR UPDATE SKIP LOCKED
//   Bytes row;
//   Result<bool> found = jobs.next(&row);                                   // locks this row, and no later one
//
// From client::Isolation::repeatable_read on, it locks the range as far as it has come; Locking::to_end locks all of it
// at once. Below that, a row is locked after it was scanned, and is returned as it is then, if it still matches. next()
// fails with row_changed if another transaction has moved a row within the range meanwhile; Wait::skip leaves it out.
//
// start() reads the rows that the transaction has written to the table since the last start(). So a transaction that
// writes much and scans often should keep one Scan.
#pragma once
#include <memory>

#include "client/cluster.h"
#include "handler/locking.h"

namespace ndb::handler {

class Scan {
 public:
  Scan(client::Cluster& cluster, client::Transaction& x);  // both have to outlive it, and stay where they are
  Scan(Scan&&) noexcept;
  Scan& operator=(Scan&&) noexcept;
  ~Scan();

  // Executes what the transaction has collected. It may be called again, also for another table.
  Failure start(const client::Table& table, client::ScanOptions options = {}, Locking locking = {});
  // The next row; false: no more. The image is valid until the next call.
  Result<bool> next(Bytes* image);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace ndb::handler
