// The newest redo in memory: it gives the bytes of the log or none, and takes memory only while a feed reads.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "disk/recent_redo.h"

using namespace ndb;

TEST_CASE("recent redo: it has exactly the newest bytes since the first read") {
  constexpr std::size_t kCapacity = 100;
  Prng prng(GENERATE(range(1U, 21U)));
  os::RecentRedo recent(kCapacity);
  std::string log(prng.below(2) * prng.below(5000), '?'), got;
  const auto append = [&](std::size_t bytes) {
    const std::size_t position = log.size();
    while (log.size() < position + bytes) log += static_cast<char>(prng.next());
    recent.append(position, Bytes(log).substr(position));
  };
  append(prng.below(50));
  const std::size_t first = log.size();
  CHECK_FALSE(recent.read(0, 1, &got));
  for (int i = 0; i < 200; i++) {
    append(prng.below(prng.chance(0.1) ? 3 * kCapacity : 30));
    const std::size_t back = prng.below(std::min(log.size(), 2 * kCapacity) + 1), bytes = 1 + prng.below(kCapacity);
    const std::size_t position = log.size() - back;
    const bool is_kept = position >= first && back <= kCapacity && bytes <= back;
    REQUIRE(recent.read(position, bytes, &got) == is_kept);
    if (is_kept) REQUIRE(got == log.substr(position, bytes));
  }
}

TEST_CASE("recent redo: it gives its memory back when nobody reads") {
  os::RecentRedo recent(100);
  const std::string piece(50, 'x');
  std::string got;
  std::uint64_t end = 0;
  const auto append = [&](int pieces) {
    for (; pieces > 0; pieces--, end += piece.size()) recent.append(end, piece);
  };
  append(1);
  CHECK_FALSE(recent.has_memory());
  CHECK_FALSE(recent.read(0, 50, &got));
  append(8);
  CHECK(recent.has_memory());
  append(1);
  CHECK_FALSE(recent.has_memory());
  CHECK_FALSE(recent.read(end - 50, 50, &got));
  append(1);
  CHECK(recent.read(end - 50, 50, &got));
}
