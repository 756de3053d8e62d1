// The column types that SQLite lacks: DECIMAL, BIGINT UNSIGNED, dates and times. In SQL expressions their values are
// Numbers (number.h), a time as its seconds, a date as the seconds since 1970.
#pragma once
#include <optional>
#include <string>

#include "meta/table.h"
#include "sql/nanos.h"
#include "sql/number.h"
#include "store/value.h"

namespace ndb::sql {

enum class Kind : std::uint8_t {
  any,      // a value as SQLite has it, of any type
  integer,  // SQLite's own integer, known to be one
  text,
  whole,  // from here on exact: BIGINT UNSIGNED, BIT(64)
  decimal,
  time,
  date,
  datetime,  // also TIMESTAMP
};

struct ValueType {
  Kind kind = Kind::any;
  int digits = 0;          // exact: the least number of digits printed after the point
  bool mixed = false;      // text that stands for numbers or durations, too: it would sort and add wrongly
  bool only_null = false;  // a column of a query that has nothing else: it fits any type
  bool loose = false;      // a temporary column, neither TEXT nor REAL: it would round or missort a number
  bool exact() const { return kind >= Kind::whole; }
  bool number() const { return kind == Kind::whole || kind == Kind::decimal; }
  bool calendar() const { return kind == Kind::date || kind == Kind::datetime; }
  bool operator==(const ValueType&) const = default;
};

ValueType type_of(const meta::Column& c);
std::string_view name_of(Kind kind);  // "DECIMAL"

// Text of a value of this type. Nothing: it is not one.
std::optional<Number> exact_from_text(Kind kind, Bytes text);
std::string exact_to_text(ValueType type, const Number& n);

// Without the fractional digits beyond these, as its text would be: a TIME goes towards zero, and a date back in time.
std::optional<Number> cut_time(Kind kind, const Number& seconds, int digits);

// A stored value of an exact column.
Number exact_from_stored(const meta::Column& c, const store::Value& v);
// A number is rounded to the column's digits, and a time is cut. The value may view `scratch`.
Error exact_to_stored(const meta::Column& c, const Number& n, store::Value* v, std::string* scratch);
// The same two for a DECIMAL column. Without a result, a Number may still have one.
std::optional<Nanos> nanos_of_decimal(const meta::Column& c, Bytes stored);
bool store_decimal(const meta::Column& c, Nanos n, std::string* stored);

}  // namespace ndb::sql
