// The SQL functions that replace operators and functions on exact values (translate.h). Their arguments and results are
// encoded Numbers, unless said otherwise; a null among the arguments gives null.
//
//   ndb_exact(x, kind)                what SQLite has as a number or text (Kind as an integer)
//   ndb_text(n, kind, digits)         as text
//   ndb_real(n)                       as the nearest DOUBLE
//   ndb_integer(n)                    as an INTEGER, cut off at the decimal point
//   ndb_native(n)                     as the INTEGER that equals it; null if there is none
//   ndb_add, ndb_subtract, ndb_multiply, ndb_quotient (cut off to a whole number), ndb_remainder (a, b)
//   ndb_divide(a, b, digits)          rounded to so many digits after the point, or four more than `a` has
//   ndb_round(n, digits), ndb_abs(n)
//   ndb_cut(n, kind, digits)          a time without its further fractional digits
//   ndb_bits(a, operator, b)          & | << >> on 64 bits
//   ndb_sum(n)                        an aggregate, also over windows
//
// Also public functions, on text and numbers as SQLite has them: time_to_sec(time), sec_to_time(seconds).
#pragma once
#include "sql/sqlite.h"

namespace ndb::sql {

void add_functions(sqlite3* db);  // and the collations
// The collations of the cluster, under MySQL's names (meta/collation.h).
void add_collations(sqlite3* db);

}  // namespace ndb::sql
