#include <catch2/catch.hpp>

#include "base/prng.h"
#include "client/reads/row_cache.h"

using ndb::client::RowCache;

TEST_CASE("a row cache tells generations, keys and absent rows apart") {
  RowCache cache;
  cache.put(1, "key", "image");
  CHECK(!cache.find(1, "key"));  // it has no memory yet

  cache.set_capacity(1 << 16);
  cache.put(1, "key", "image");
  cache.put(1, "keyi", "");
  cache.put(1, "long", std::string(5000, 'x'));
  CHECK(cache.find(1, "key") == "image");
  CHECK(cache.find(1, "keyi") == "");
  CHECK(!cache.find(2, "key"));
  CHECK(!cache.find(1, "long"));

  cache.set_capacity(0);
  CHECK(!cache.find(1, "key"));
  CHECK(cache.bytes() == 0);
}

TEST_CASE("a row cache stays within its capacity, and keeps the rows that are in use") {
  const auto capacity = GENERATE(as<std::size_t>(), 100, 1000, 10'000, 1'000'000);
  const auto image_of = [](std::uint64_t id) { return std::string(id * 37 % 900, static_cast<char>(id)); };
  constexpr std::uint64_t kHotRows = 50, kReads = 100'000;
  RowCache cache;
  cache.set_capacity(capacity);
  ndb::Prng prng(capacity);
  std::uint64_t wrong = 0, hot_misses = 0;
  std::size_t most = 0;
  for (std::uint64_t i = 0; i < kReads; i++) {
    const std::uint64_t id = prng.below(i % 2 == 0 ? kHotRows : kReads);
    const std::string key = std::to_string(id);
    if (const auto image = cache.find(1, key)) {
      wrong += *image != image_of(id) ? 1 : 0;
      continue;
    }
    hot_misses += id < kHotRows ? 1 : 0;
    cache.put(1, key, image_of(id));
    most = std::max(most, cache.bytes());
  }
  CHECK(wrong == 0);
  CHECK(most <= capacity);
  if (capacity == 1'000'000) CHECK(hot_misses < 4 * kHotRows);
}
