#include <catch2/catch.hpp>

#include "base/prng.h"
#include "sql/nanos.h"
#include "sql/number.h"

using namespace ndb;
using namespace ndb::sql;

namespace {
std::string bytes_of(Nanos n) { return {n.encoded().bytes, static_cast<std::size_t>(n.encoded().size)}; }
}  // namespace

TEST_CASE("nanos: whatever they take, they treat as a Number does") {
  Prng prng(5);
  const auto draw = [&] {
    const auto magnitude = static_cast<std::int64_t>(prng.next() >> (1 + prng.below(63)));
    const std::int64_t round = prng.below(3) == 0 ? magnitude / 1000 * 1000 : magnitude;
    return prng.below(2) == 0 ? round : -round;
  };
  std::size_t sums = 0, wrong = 0;
  for (int i = 0; i < 50'000; i++) {
    const std::int64_t v = draw();
    const auto digits = static_cast<int>(prng.below(12));
    const Number a = Number::scaled(v, digits), b = Number::scaled(draw(), static_cast<int>(prng.below(12)));
    if (const auto n = Nanos::scaled(v, static_cast<unsigned>(digits))) wrong += bytes_of(*n) != a.encoded();
    std::string damaged = a.encoded();
    damaged[prng.below(damaged.size())] = static_cast<char>(prng.below(2) == 0 ? 0x40 : prng.below(256));
    if (const auto n = Nanos::decoded(damaged)) wrong += !Number::decoded(damaged) || bytes_of(*n) != damaged;
    const auto x = Nanos::decoded(a.encoded()), y = Nanos::decoded(b.encoded());
    const auto sum = x && y ? Nanos::add(*x, -*y) : std::nullopt;
    if (!sum) continue;
    sums++;
    wrong += bytes_of(*sum) != Number::add(a, -b)->encoded();
    wrong += sum->unscaled(2) != Number::add(a, -b)->unscaled(2);
  }
  CHECK(wrong == 0);
  CHECK(sums > 5000);
}
