// Exact numbers, for SQL expressions on DECIMAL, BIGINT UNSIGNED, dates and times.
//
// A number has up to 81 digits before its decimal point and 81 after it. Every result is exact or does not exist; only
// division is cut off, and its caller rounds.
//
// encoded() gives bytes that compare as the numbers do, and one form for one number (1.5 is 1.50). SQLite carries
// numbers in this form, as BLOBs: its own comparisons, indexes and sorters are right for them.
//
//   first byte    0x80 for zero; positive 0x81 + the group of nine digits that begins the number (0 = 81 digits behind
//                 the point, 17 = 81 before it)
//   then          groups of nine digits, big-endian u32 with the bit 2^30 set, without zeros at the end
//   negative      every bit turned over, and 0xff at the end: more than any group begins with
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb::sql {

class Number {
 public:
  static constexpr int kDigits = 81;  // on either side of the point

  Number() = default;
  explicit Number(std::int64_t v);
  static Number of_unsigned(std::uint64_t v);
  static Number scaled(std::int64_t v, int digits);  // v / 10^digits. REQUIRES: at most 18 digits
  // [+-]digits[.digits][e[+-]digits], with blanks around. Nothing: not a number, or one with too many digits.
  static std::optional<Number> parse(Bytes text);
  // The number that is printed for this double: the shortest text that reads back as the same one.
  static std::optional<Number> of_double(double v);
  static std::optional<Number> decoded(Bytes encoded);

  std::string encoded() const;
  std::string text(int digits) const;  // with at least this many digits after the point
  double to_double() const;
  std::optional<std::int64_t> to_int64() const;  // nothing: not whole, or out of range
  std::optional<std::uint64_t> to_uint64() const;
  // The reverse of scaled(). Nothing: the result is not whole, or has more than 18 digits.
  std::optional<std::int64_t> unscaled(int digits) const;

  bool zero() const;
  bool negative() const { return negative_; }
  int digits() const;  // after the point, without zeros at the end
  Number truncated() const;
  std::optional<Number> rounded(int digits) const;  // half away from zero; negative digits: before the point

  Number operator-() const;
  // Nothing: the result has too many digits.
  static std::optional<Number> add(const Number& a, const Number& b);
  static std::optional<Number> multiply(const Number& a, const Number& b);
  // Cut off behind the last digit. REQUIRES: b is not zero.
  static std::optional<Number> divide(const Number& a, const Number& b);

  bool operator==(const Number&) const = default;

 private:
  static constexpr int kGroups = 18, kPoint = 9, kGroupDigits = 9;
  static constexpr std::uint32_t kBase = 1'000'000'000, kGroupMark = 1u << 30;
  using Groups = std::array<std::uint32_t, kGroups>;
  int top() const;  // the highest group that is not zero, or -1
  static int compare(const Groups& a, const Groups& b);

  Groups groups_{};  // the lowest first; groups_[kPoint] holds the last nine digits before the point
  bool negative_ = false;
};

}  // namespace ndb::sql
