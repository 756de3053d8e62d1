// Numbers as text, eight digits at a time: for output that has millions of them a second.
#pragma once
#include <array>
#include <bit>
#include <cstdint>

#include "base/bytes.h"

namespace ndb {

inline constexpr std::size_t kDigitsRoom = 24;  // that each function may overwrite

namespace digits {

inline constexpr std::uint64_t kZeros = 0x3030303030303030, kEightPlaces = 100'000'000;

// One digit in each byte, the first one in the lowest.
inline constexpr auto kFours = [] {
  std::array<std::uint32_t, 10'000> all{};
  for (std::uint32_t n = 0; n < all.size(); n++)
    all[n] = n / 1000 | n / 100 % 10 << 8 | n / 10 % 10 << 16 | n % 10 << 24;
  return all;
}();

inline std::uint64_t eight_of(std::uint64_t n) {
  const auto small = static_cast<std::uint32_t>(n);
  return kFours[small / 10'000] | std::uint64_t{kFours[small % 10'000]} << 32;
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

[[gnu::noinline]] inline char* put_large(char* to, std::uint64_t n) {
  const std::uint64_t high = n / kEightPlaces;
  to = high < kEightPlaces ? put_leading(to, high)
                           : put_eight(put_leading(to, high / kEightPlaces), high % kEightPlaces);
  return put_eight(to, n % kEightPlaces);
}

}  // namespace digits

// Each returns the end of the number.
inline char* put_unsigned(char* to, std::uint64_t n) {
  return n < digits::kEightPlaces ? digits::put_leading(to, n) : digits::put_large(to, n);
}

inline char* put_signed(char* to, std::int64_t n) {
  const auto bits = static_cast<std::uint64_t>(n);
  *to = '-';
  return put_unsigned(n < 0 ? to + 1 : to, n < 0 ? 0 - bits : bits);
}

}  // namespace ndb
