// A value of a column as programs see it, and its stored form as rows, keys and patches carry it.
//
//   type                      value              stored form (little-endian unless said otherwise)
//   tinyint .. bigint         int64, or uint64   1, 2, 3, 4 or 8 bytes
//                             when unsigned
//   float32, float64          float64            IEEE 754, 4 or 8 bytes; never a NaN or an infinity
//   decimal(p, s)             bytes              see decimal.h; bytes compare as the numbers do
//   char(n)                   bytes, without     n bytes, padded with blanks
//                             the blanks at the end
//   .. with a collation       the same           as it is; all text with a collation is valid (store/charset.h)
//   binary(n)                 bytes              n bytes, padded with zeros
//   varchar, varbinary,       bytes              as they are
//   text, blob
//   date                      int64              days since 1970-01-01, 4 bytes; years 0 to 9999 (Gregorian)
//   time                      int64              microseconds, 8 bytes; up to 838:59:59.999999 either way
//   datetime                  int64              microseconds since 1970-01-01 00:00, no time zone, 8 bytes
//   timestamp                 int64              the same in UTC, not negative, 8 bytes
//                                                (no more fractional digits than the column has: Column::scale)
//   year                      uint64             2 bytes; 0, or 1901 to 2155
//   bit(n)                    uint64             (n + 7) / 8 bytes
#pragma once
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "meta/table.h"

namespace ndb::store {

struct Value {
  enum class Kind : std::uint8_t { null, int64, uint64, float64, bytes };
  Kind kind = Kind::null;
  bool reference = false;  // `bytes` only refer to the value (store/long_value.h)
  union {
    std::int64_t i;
    std::uint64_t u = 0;
    double d;
  };
  Bytes bytes;  // a view: of the row, or of what the caller has

  static Value null() { return {}; }
  static Value of_int(std::int64_t v) {
    Value x;
    x.kind = Kind::int64;
    x.i = v;
    return x;
  }
  static Value of_uint(std::uint64_t v) {
    Value x;
    x.kind = Kind::uint64;
    x.u = v;
    return x;
  }
  static Value of_double(double v) {
    Value x;
    x.kind = Kind::float64;
    x.d = v;
    return x;
  }
  static Value of_bytes(Bytes v) {
    Value x;
    x.kind = Kind::bytes;
    x.bytes = v;
    return x;
  }
  static Value of_reference(Bytes v) {
    Value x = of_bytes(v);
    x.reference = true;
    return x;
  }
  bool is_null() const { return kind == Kind::null; }
};

// MySQL's dates with a zero month or day, such as 0000-00-00, have the numbers before the first real day.
inline constexpr std::int64_t kFirstDay = -719'528;  // 0000-01-01
inline constexpr std::int64_t kZeroDatesPerYear = 32 + 12;
inline constexpr std::int64_t kZeroDate = kFirstDay - 10'000 * kZeroDatesPerYear;

// Whether a row has room for this value in a variable column. REQUIRES: not null.
bool fits_variable(const meta::Column& column, const Value& value);
bool is_variable(meta::Type type);
// Also a CHAR with a collation, whose characters have no fixed size.
inline bool is_variable(const meta::Column& c) { return c.collation != meta::Collation::none || is_variable(c.type); }
// Bytes of the stored form: of a fixed type exactly, of a variable one at most. 0 = not a possible column
// (a char without length, a decimal of 66 digits).
std::uint32_t stored_bytes(const meta::Column& column);

// Writes stored_bytes(column) bytes to `out`. Takes any kind that holds the number exactly (an integer into a
// double, and into a decimal, too). value_out_of_range when the value or its kind does not fit. REQUIRES: fixed,
// not null.
Error to_stored(const meta::Column& column, const Value& value, char* out);
// REQUIRES: fixed; `stored` has stored_bytes(column) bytes. Any bytes give some value.
Value from_stored(const meta::Column& column, Bytes stored);
// Whether to_stored can have written this. (Ranges, spare bits, NaNs.) Takes any bytes.
bool valid_stored(const meta::Column& column, Bytes stored);

// Whether a time has more fractional digits than its column. Such a value can be a bound, but should not be stored.
bool too_precise(const meta::Column& column, const Value& value);
// For messages about a value that does not fit: "it takes at most 30 bytes".
std::string what_it_takes(const meta::Column& column);
Failure out_of_range(const meta::Column& column);  // names the column, and what it takes

inline Bytes without_blanks(Bytes b) {
  std::size_t n = b.size();
  while (n > 0 && b[n - 1] == ' ') n--;
  return b.substr(0, n);
}

}  // namespace ndb::store
