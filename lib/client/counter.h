// A table's AUTO_INCREMENT counter, which all clients share (docs/decisions/0041-one-counter.md).
//
// A change takes one round trip to the worker that holds the counter (txn/commit/counters.h), and the changes of
// concurrent threads leave in one frame.
#pragma once
#include "client/cluster.h"
#include "wire/counter.h"

namespace ndb::store {
struct CounterRow;
}

namespace ndb::client {

class Retry;

class Counter {
 public:
  // The cluster and the table must outlive this. REQUIRES: the table has a side table, and this column.
  Counter(Cluster& cluster, const Table& table, std::uint16_t column);

  // Returns where the counter stood before. A change that fails may still have used up its numbers.
  Result<std::uint64_t> change(wire::CounterChange change);
  // The last numbers of its last change. It tries once, and leaves a gap if that fails or another change has followed.
  void give_back(std::uint64_t first, std::uint64_t end);
  Result<std::uint64_t> peek();
  Result<std::uint64_t> after_rows();  // one more than the highest number in the column

 private:
  Result<wire::CounterReply> call(const wire::CounterChange& change, Retry& retry);
  Result<std::string> call_once(Bytes body);
  Failure grant(const wire::CounterReply& request);
  Result<bool> lock_row(Transaction& x, store::CounterRow* row);
  Failure write_row(Transaction& x, bool exists, const store::CounterRow& row);

  Cluster& cluster_;
  const Table& table_;
  const std::uint16_t column_;
};

}  // namespace ndb::client
