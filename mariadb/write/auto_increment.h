// The AUTO_INCREMENT numbers of one handler. It moves the table's counter as InnoDB moves its own with
// innodb_autoinc_lock_mode = 1: a statement draws the numbers of all its rows at once, and a given number raises the
// counter when its row has been written.
#pragma once
#include "server.h"

#include "client/borrowed_numbers.h"
#include "meta/numbering.h"

namespace ndb::mariadb {

// The connection through which a session reaches a table's numbers.
class NumberSource {
 public:
  // `own`: that of the session, or null. The table must outlive this.
  NumberSource(THD* thd, client::Cluster* own, const client::Table& table);

  Result<std::uint64_t> take(const wire::CounterChange& change) const;
  Failure raise(std::uint64_t least, std::uint64_t most) const;
  bool has_passed(std::uint64_t least) const { return cluster_ && numbers().has_passed(least); }
  Result<std::uint64_t> peek() const { return cluster_ ? numbers().peek(has_blocks_) : cluster_.failure(); }
  Failure recover() const;
  bool has_blocks() const { return has_blocks_; }
  meta::Numbering numbering() const { return numbering_; }

 private:
  client::Numbers numbers() const { return {**cluster_, table_, column_}; }

  const client::Table& table_;
  const std::uint64_t block_;
  Result<std::shared_ptr<client::Cluster>> cluster_;
  client::BorrowedNumbers* borrowed_ = nullptr;  // null: the statement is no part of a stored program
  meta::Numbering numbering_;
  std::uint16_t column_ = 0;
  bool has_blocks_ = false;
};

class AutoIncrement {
 public:
  struct Interval {
    std::uint64_t first = 0, count = 0;
  };

  // `wanted`: MariaDB's guess of the rows to come.
  Result<Interval> draw(const NumberSource& source, const TABLE& table, std::uint64_t wanted);
  bool has_drawn(std::uint64_t number) const { return number >= first_ && number < end_; }
  // `returns`: the row is refused, and REPLACE may offer it again with its generated number.
  void count_row(bool returns);
  bool row_returns() const { return row_returns_; }
  void settle_row() { row_returns_ = false; }
  std::uint64_t rows() const { return rows_; }
  void drop_drawn() { first_ = next_ = end_ = 0; }
  void end_inserts();

  // The counter has to reach least() before the rows with the given numbers are committed. 0: it has.
  std::uint64_t after_given(std::uint64_t number) const;
  std::uint64_t least() const { return least_; }
  void set_least(std::uint64_t least);

 private:
  std::uint64_t increment_ = 1, offset_ = 0;      // of the last draw, even of an earlier statement
  std::uint64_t first_ = 0, next_ = 0, end_ = 0;  // of the last draw; MariaDB has the numbers below next_
  std::uint64_t rows_ = 0, rows_left_ = 0, drawn_ = 0;
  bool row_returns_ = false;
  std::uint64_t least_ = 0;
};

}  // namespace ndb::mariadb
