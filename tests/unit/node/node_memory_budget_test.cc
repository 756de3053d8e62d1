// DataMemory beside the memory of the host.
#include <catch2/catch.hpp>

#include "node/memory_budget.h"

using ndb::node::MemoryBudget;

namespace {
constexpr std::uint64_t kGiB = std::uint64_t{1} << 30, kHostBytes = 16 * kGiB;
constexpr std::uint64_t kUsableBytes = 15 * kGiB - (std::uint64_t{64} << 20);
}  // namespace

TEST_CASE("a DataMemory that fits is the budget, and only grows once the node is admitted") {
  MemoryBudget b;
  CHECK(b.update(2 * kGiB, kHostBytes, MemoryBudget::Stage::waiting) == 2 * kGiB);
  CHECK(b.update(kGiB, kHostBytes, MemoryBudget::Stage::waiting) == kGiB);
  CHECK(b.update(kHostBytes, kHostBytes, MemoryBudget::Stage::serving) == kHostBytes);
  CHECK(b.update(kGiB, kHostBytes, MemoryBudget::Stage::serving) == kHostBytes);
  CHECK(b.warning().empty());
  CHECK(b.update(400 * kGiB, kHostBytes, MemoryBudget::Stage::serving) == kHostBytes);
  CHECK(b.update(400 * kGiB, 0, MemoryBudget::Stage::serving) == 400 * kGiB);
  CHECK(b.warning().empty());
}

TEST_CASE("a node loads all its rows, and then takes no more than its host has") {
  MemoryBudget b;
  CHECK(b.update(400 * kGiB, kHostBytes, MemoryBudget::Stage::waiting) == 400 * kGiB);
  CHECK(b.update(400 * kGiB, kHostBytes, MemoryBudget::Stage::loading) == 400 * kGiB);
  CHECK(b.update(400 * kGiB, kHostBytes, MemoryBudget::Stage::serving) == kUsableBytes);
  CHECK_THAT(b.warning(), Catch::Contains("409600 MiB") && Catch::Contains("16384 MiB"));
  CHECK(b.update(kGiB, kHostBytes, MemoryBudget::Stage::serving) == kUsableBytes);
  CHECK(b.warning().empty());
}
