// The call Type::counter (docs/internals/PROTOCOL.md, "Counters"): u32 request, u32 side table and CounterChange,
// answered with CounterReply. Numbers stop at 2^64 - 1, which is never given out.
#pragma once
#include <algorithm>
#include <cstdint>

namespace ndb::wire {

inline constexpr std::uint8_t kLevelWithBorrowedNumbers = 13;  // CounterChange::kGivesBack

constexpr std::uint64_t saturating_sum(std::uint64_t a, std::uint64_t b) { return a + std::min(b, UINT64_MAX - a); }

#pragma pack(push, 1)
// Raises an AUTO_INCREMENT counter to `least`, and then takes `count` numbers that equal `offset` modulo `step`.
struct CounterChange {
  enum Flags : std::uint8_t {
    kPeek = 1,          // it only reads the counter
    kUnlessPassed = 2,  // it takes nothing if the counter is beyond `least`
    kAhead = 4,         // more calls will follow, so the ceiling should run ahead
    kVolatile = 8,      // the answer does not wait for a durable ceiling
    kGivesBack = 16,    // the counter returns to `least`, if the last change has taken it from there or below to `most`
  };
  std::uint64_t least = 0, count = 0;
  std::uint64_t most = UINT64_MAX;  // of the column's type; it takes nothing if the first number is higher
  std::uint32_t step = 1, offset = 0;
  std::uint8_t flags = 0;

  bool has(Flags flag) const { return (flags & flag) != 0; }
  // Of a counter that stands at `before`: the first number, and where it stands afterwards. Both REQUIRE: step != 0.
  std::uint64_t first(std::uint64_t before) const {
    const std::uint64_t from = std::max(before, +least);
    return saturating_sum(from, (std::uint64_t{offset} + step - from % step) % step);
  }
  std::uint64_t after(std::uint64_t before) const {
    if (count == 0 || first(before) > most || (has(kUnlessPassed) && before > least)) return std::max(before, +least);
    return count > UINT64_MAX / step ? UINT64_MAX : saturating_sum(first(before), count * step);
  }
};

struct CounterReply {
  std::uint64_t before = 0;   // where the counter stood; 0 = the worker has changed nothing, and needs the grant first
  std::uint64_t ceiling = 0;  // of the counter's row; 0 = there is no row
  std::uint64_t wanted = 0;   // the client is asked to grant the numbers below this one; 0 = it is not
  std::uint64_t holder = 0;   // ... to this holder
};
#pragma pack(pop)

}  // namespace ndb::wire
