// Which AUTO_INCREMENT numbers a cluster gives out: those that leave the same remainder as the offset when they are
// divided by the increment. Both are parameters of the configuration's [system] section, from kLevelWithNumberingSteps
// on. They are all that a client's catalog holds of the configuration.
#pragma once
#include <cstdint>
#include <numeric>

namespace ndb::meta {

struct Catalog;

inline constexpr const char* kIncrementParameter = "AutoIncrementIncrement";
inline constexpr const char* kOffsetParameter = "AutoIncrementOffset";

struct Numbering {
  std::uint16_t increment = 1, offset = 1;  // neither is 0

  // The first number that is at least `least`.
  std::uint64_t first_from(std::uint64_t least) const {
    return least + (std::uint64_t{offset} + increment - least % increment) % increment;
  }
  bool overlaps(const Numbering& other) const {
    const std::uint16_t common = std::gcd(increment, other.increment);
    return offset % common == other.offset % common;
  }
  friend bool operator==(const Numbering&, const Numbering&) = default;
};

Numbering numbering_of(const Catalog& c);
void tell_numbering(Catalog* of_client, Numbering numbering);

}  // namespace ndb::meta
