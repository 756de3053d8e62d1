// A signed integer of 320 bits: room for the sum of 2^64 values of any column. A decimal counts without its point.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb::store {

struct ExactSum {
  std::array<std::uint64_t, 5> words{};  // two's complement, the lowest first

  static ExactSum of_decimal(Bytes stored);                          // decimal.h
  static ExactSum of_halves(std::uint64_t low, std::uint64_t high);  // a signed integer of 128 bits
  void add(const ExactSum& other);

  std::optional<std::int64_t> to_int64() const;  // nothing: it is out of range
  std::string text(unsigned scale) const;        // with so many of its digits behind a point
  // The quotient with so many more digits, rounded half away from zero. REQUIRES: a divisor, and at most 9 digits.
  ExactSum divided(std::uint64_t divisor, unsigned more_digits) const;
};

}  // namespace ndb::store
