#include <catch2/catch.hpp>

#include "base/digits.h"
#include "base/prng.h"

using namespace ndb;

TEST_CASE("digits: numbers of every length equal those of the standard library") {
  std::vector<std::uint64_t> numbers{UINT64_MAX, std::uint64_t{1} << 63};
  for (std::uint64_t n = 0; n < 10'000; n++) numbers.insert(numbers.end(), {n, n * 10'001});
  for (std::uint64_t power = 10, i = 0; i < 19; i++, power *= 10) numbers.insert(numbers.end(), {power - 1, power});
  Prng prng(1);
  for (int i = 0; i < 20'000; i++) numbers.push_back(prng.next() >> prng.below(64));
  std::size_t wrong = 0;
  for (const std::uint64_t n : numbers) {
    char text[kDigitsRoom];
    const auto negative = static_cast<std::int64_t>(0 - n);
    wrong += std::string(text, put_unsigned(text, n)) != std::to_string(n);
    wrong += std::string(text, put_signed(text, negative)) != std::to_string(negative);
  }
  CHECK(wrong == 0);
}
