// In MySQL, 0x4142 is two bytes. In SQLite it is the number 16706, and a binary column would get these five digits.
#pragma once
#include <sqlite3.h>

#include "base/errors.h"
#include "meta/table.h"

namespace ndb::sql {

inline Failure refuse_number_as_bytes(const meta::Column& c, sqlite3_value* v) {
  if (!meta::is_binary(c.type)) return {};
  const int kind = sqlite3_value_type(v);
  if (kind != SQLITE_INTEGER && kind != SQLITE_FLOAT) return {};
  return {Error::value_out_of_range, "column '" + c.name +
                                         "' is binary and takes no number; write bytes as x'4142', not 0x4142, or put "
                                         "the digits in quotes"};
}

}  // namespace ndb::sql
