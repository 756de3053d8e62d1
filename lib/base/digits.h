// Numbers as text, eight digits at a time: for output that has millions of them a second.
#pragma once
#include <bit>
#include <cstdint>

#include "base/bytes.h"

namespace ndb {

inline constexpr std::size_t kDigitsRoom = 24;  // that each function may overwrite

namespace digits {

inline constexpr std::uint64_t kZeros = 0x3030303030303030, kEightPlaces = 100'000'000;

// One digit in each byte, the first one in the lowest. Each step halves the numbers in all lanes of the word at once.
inline std::uint64_t eight_of(std::uint64_t n) {
  const std::uint64_t fours = n / 10'000 | (n % 10'000) << 32;
  const std::uint64_t hundreds = (fours * 10'486 >> 20) & 0x0000007f0000007f;
  const std::uint64_t twos = hundreds | (fours - 100 * hundreds) << 16;
  const std::uint64_t tens = (twos * 103 >> 10) & 0x000f000f000f000f;
  return tens | (twos - 10 * tens) << 8;
}

inline char* put_leading(char* to, std::uint64_t n) {
  const std::uint64_t eight = eight_of(n);
  const int zeros = std::countr_zero(eight | std::uint64_t{1} << 56) / 8;
  save(to, (eight | kZeros) >> (8 * zeros));
  return to + 8 - zeros;
}

inline char* put_eight(char* to, std::uint64_t n) {
  save(to, eight_of(n) | kZeros);
  return to + 8;
}

}  // namespace digits

// Each returns the end of the number.
inline char* put_unsigned(char* to, std::uint64_t n) {
  using namespace digits;
  if (n < kEightPlaces) return put_leading(to, n);
  const std::uint64_t high = n / kEightPlaces;
  to = high < kEightPlaces ? put_leading(to, high)
                           : put_eight(put_leading(to, high / kEightPlaces), high % kEightPlaces);
  return put_eight(to, n % kEightPlaces);
}

inline char* put_signed(char* to, std::int64_t n) {
  const auto bits = static_cast<std::uint64_t>(n);
  *to = '-';
  return n < 0 ? put_unsigned(to + 1, 0 - bits) : put_unsigned(to, bits);
}

}  // namespace ndb
