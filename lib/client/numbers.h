// The AUTO_INCREMENT numbers of one client for one table: straight from the counter (counter.h), or from a *block* that
// the client has taken in advance and shares among its threads.
//
// Another client can give a row a number of this client's block. So a row with a generated number must be inserted,
// and never written over another. If the number is taken, call recover() and draw again.
#pragma once
#include "client/counter.h"
#include "meta/catalog.h"

namespace ndb::client {

class Numbers {
 public:
  // The cluster and the table must outlive this. REQUIRES: the table has a side table, and this column.
  Numbers(Cluster& cluster, const Table& table, std::uint16_t column)
      : cluster_(cluster), table_(table), column_(column), counter_(cluster, table, column) {}
  static std::optional<std::uint16_t> column_of(const meta::Table& table);

  // For one row after the other, in growing blocks: replaces a null with the next number, or notes a given one.
  Failure fill(Value* value);

  // For whole statements. Returns the first of the numbers. `block`: take at least so many from the counter, and keep
  // the rest. With 1, numbers ascend across clients.
  Result<std::uint64_t> take(wire::CounterChange change, std::uint64_t block);
  // The same without a block, for a caller that may give numbers back (borrowed_numbers.h).
  Result<std::uint64_t> borrow(wire::CounterChange change);
  // No number below `least` is generated from now on, except from the blocks of other clients.
  Failure raise(std::uint64_t least, std::uint64_t most);
  bool has_passed(std::uint64_t least);  // raise() will take no round trip

  Result<std::uint64_t> peek(bool in_block);  // the next number
  void give_up_block();
  Failure recount();  // raises the counter beyond the rows
  Failure recover();  // both

 private:
  bool fits(const Value& number) const;
  std::uint64_t first_number(const meta::Catalog& catalog) const;

  Cluster& cluster_;
  const Table& table_;
  const std::uint16_t column_;
  Counter counter_;
};

}  // namespace ndb::client
