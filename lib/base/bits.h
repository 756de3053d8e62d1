// Counts bits without a call. std::popcount calls a library unless the program is compiled for newer processors.
#pragma once
#include <cstdint>

namespace ndb {

constexpr unsigned count_bits(std::uint64_t x) noexcept {
  x -= x >> 1U & 0x5555555555555555U;
  x = (x & 0x3333333333333333U) + (x >> 2U & 0x3333333333333333U);
  return static_cast<unsigned>(((x + (x >> 4U)) & 0x0f0f0f0f0f0f0f0fU) * 0x0101010101010101U >> 56U);
}

}  // namespace ndb
