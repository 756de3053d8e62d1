// An integer for any BIGINT, signed or not, and for sums of them.
#pragma once
#include "connector/row.h"

namespace ndb::compare {

__extension__ using WideInteger = __int128;

// NULL reads as 0. REQUIRES: the column has an integer type
inline WideInteger wide_integer(const connector::Row& row, std::size_t column) {
  if (row.is_null(column)) return 0;
  const std::string_view text = row[column];
  const bool is_negative = text.starts_with('-');
  WideInteger number = 0;
  for (const char digit : text.substr(is_negative ? 1 : 0)) number = number * 10 + (digit - '0');
  return is_negative ? -number : number;
}

}  // namespace ndb::compare
