// AUTO_INCREMENT numbers for a transaction that draws them one by one, as a trigger or a loop does.
//
// After its first draws from a table, it takes more numbers than it needs, and serves the next draws from these. It
// gives the rest back in the end. So its numbers are those of single draws, and it leaves a gap only if another client
// has used the counter meanwhile.
#pragma once
#include <map>

#include "client/numbers.h"

namespace ndb::client {

class BorrowedNumbers {
 public:
  // As Numbers::take() without a block. The cluster must outlive the call of give_back().
  Result<std::uint64_t> take(Cluster& cluster, const Table& table, std::uint16_t column, wire::CounterChange change);
  // For a number that a row has been given. False: the caller has to raise the counter itself.
  bool raise(TableId table, std::uint64_t least);
  void give_up(TableId table);  // another row has one of the numbers
  void give_back();             // those of all tables

 private:
  struct Loan {
    Cluster* cluster = nullptr;
    Table table;
    std::uint16_t column = 0;
    std::uint64_t next = 0, end = 0;  // the unused part of the counter
    std::uint64_t draws = 0, used = 0;

    std::uint64_t spare_numbers(const wire::CounterChange& change) const;
    void give_back();
  };

  std::map<TableId, Loan> loans_;
};

}  // namespace ndb::client
