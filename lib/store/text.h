// Values as text, as people, CSV files and SQL write them. from_text reads every output of to_text as the same value.
//
//   integers, year, bit    decimal digits, a sign
//   float, double          as C writes them, the shortest text that reads back as the same number
//   decimal(p, s)          digits with a point, also with an exponent; more than s fractional digits are rounded
//   date                   YYYY-MM-DD; as in MySQL, month and day may be 00
//   time                   [-]HH:MM[:SS[.ffffff]], hours up to 838
//   datetime, timestamp    YYYY-MM-DD HH:MM[:SS[.ffffff]], also with a T; a date alone is its midnight; timestamps are
//                          UTC and may end with Z
//   all others             the bytes
//
// Fractional seconds beyond the column's digits (Column::scale, at most 6) are rounded.
#pragma once
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "meta/table.h"
#include "store/value.h"

namespace ndb::store {

// value_out_of_range: the text is not a value of this type. The value may be a view of `text` or of `scratch`.
Error value_from_text(const meta::Column& c, Bytes text, Value* v, std::string* scratch);
// Appends. REQUIRES: a value as RowShape::get gives it, not null.
void value_to_text(const meta::Column& c, const Value& v, std::string* out);
// The part of this time ("2026-11-20 12:00:00.000") that such a column takes.
std::string time_for(const meta::Column& c, const std::string& now);

// Files hold binary values as 0x and two hexadecimal digits a byte. Each appends; false: the text is nothing like that.
void put_hex(Bytes bytes, std::string* out);
bool bytes_from_hex(Bytes text, std::string* out);
// The shortest text that reads back as the same double, and never as an integer: 5.0, 0.1, 1e+300.
void put_real(double d, std::string* out);

}  // namespace ndb::store
