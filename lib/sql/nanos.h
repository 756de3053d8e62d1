// The commonest exact numbers, as billionths in an integer: at most nine digits on either side of the point. They have
// the same encoded form as a Number, and cost a fifth as much.
#pragma once
#include <cstdint>
#include <optional>

#include "base/bytes.h"

namespace ndb::sql {

class Nanos {
 public:
  struct Encoded {
    char bytes[10];
    int size;
  };

  // v / 10^digits. Each of the three gives nothing if the number is no such one.
  static std::optional<Nanos> scaled(std::int64_t v, unsigned digits) {
    if (digits > kDigits || v >= kUnit * kPowers[digits] || v <= -kUnit * kPowers[digits]) return {};
    return Nanos(v * kPowers[kDigits - digits]);
  }
  static std::optional<Nanos> decoded(Bytes b) {
    const bool negative = b.size() % 4 == 2 && b.back() == '\xff';
    if (negative) b.remove_suffix(1);
    if (b.size() != 5 && b.size() != 9) return {};
    const std::uint32_t flip = negative ? UINT32_MAX : 0, first = (static_cast<std::uint8_t>(b[0]) ^ flip) & 0xff;
    const auto group = [&](std::size_t at) { return (__builtin_bswap32(load<std::uint32_t>(&b[at])) ^ flip) - kMark; };
    const std::int64_t high = group(1), low = b.size() == 9 ? group(5) : 0;
    const bool valid = high != 0 && high < kUnit && low < kUnit && (low != 0 || b.size() == 5);
    if (!valid || (first != kWhole && (first != kWhole - 1 || low != 0))) return {};
    const std::int64_t magnitude = first == kWhole ? high * kUnit + low : high;
    return Nanos(negative ? -magnitude : magnitude);
  }
  static std::optional<Nanos> add(Nanos a, Nanos b) { return scaled(a.value_ + b.value_, kDigits); }
  Nanos operator-() const { return Nanos(-value_); }

  std::optional<std::int64_t> unscaled(unsigned digits) const {
    if (digits > kDigits || value_ % kPowers[kDigits - digits] != 0) return {};
    return value_ / kPowers[kDigits - digits];
  }
  Encoded encoded() const {
    Encoded e{{'\x80'}, 1};
    if (value_ == 0) return e;
    const std::uint32_t flip = value_ < 0 ? UINT32_MAX : 0;
    const std::int64_t magnitude = value_ < 0 ? -value_ : value_;
    e.bytes[0] = static_cast<char>((magnitude >= kUnit ? kWhole : kWhole - 1) ^ flip);
    for (const std::int64_t group : {magnitude / kUnit, magnitude % kUnit}) {
      if (group == 0) continue;
      save(e.bytes + e.size, __builtin_bswap32((static_cast<std::uint32_t>(group) | kMark) ^ flip));
      e.size += 4;
    }
    if (value_ < 0) e.bytes[e.size++] = '\xff';
    return e;
  }

 private:
  static constexpr unsigned kDigits = 9;
  static constexpr std::int64_t kUnit = 1'000'000'000;
  static constexpr std::int64_t kPowers[] = {1,       10,        100,        1'000,       10'000,
                                             100'000, 1'000'000, 10'000'000, 100'000'000, kUnit};
  static constexpr std::uint32_t kMark = 1u << 30, kWhole = 0x81 + 9;  // of a group; the first byte from 1 upwards
  explicit Nanos(std::int64_t value) : value_(value) {}

  std::int64_t value_;
};

}  // namespace ndb::sql
