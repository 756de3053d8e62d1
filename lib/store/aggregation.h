// What a scan computes instead of returning its rows: aggregates of columns, for each group of rows.
//
//   u8 n, n × {u16 column}                 GROUP BY
//   u8 m, m × {u8 function, u16 column}    the aggregates
//   any number of {u16 length, bytes}      expressions (expression.h)
#pragma once
#include <string>
#include <vector>

#include "store/row.h"

namespace ndb::store {

// As in SQL, all but count_rows pass over nulls.
enum class Function : std::uint8_t { count_rows = 1, count, sum, min, max, avg };

struct Aggregate {
  Function function = Function::count_rows;
  std::uint16_t column = 0;  // count_rows has none
  bool operator==(const Aggregate&) const = default;
};

struct Aggregation {
  std::vector<std::uint16_t> group_by{};
  std::vector<Aggregate> aggregates{};
  std::vector<std::string> expressions{};  // the column kComputed + n stands for the n-th one
  static constexpr std::uint16_t kComputed = 0x8000;

  std::size_t add(Aggregate aggregate);                     // unless it is there already; returns its place
  std::uint16_t column_for(const std::string& expression);  // the same
  // Beyond limits::kGroupColumnsMax or kAggregatesMax; a sum of texts; anything but a count of a TEXT or BLOB column.
  Failure check(const RowShape& shape) const;
  std::string encoded() const;                                             // REQUIRES: check() has passed
  static Result<Aggregation> parse(Bytes encoded, const RowShape& shape);  // takes any bytes, and checks the result
};

}  // namespace ndb::store
