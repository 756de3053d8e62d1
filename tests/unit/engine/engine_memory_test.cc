#include <sys/mman.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "base/work.h"
#include "engine/memory.h"

using namespace ndb;
using store::Memory;

namespace {

constexpr std::uint32_t kChunks = 100;
constexpr std::size_t kChunkBytes = Memory::kChunkPages * limits::kPageBytes;

// Touches one byte of each page.
std::vector<std::uint32_t> fill(Memory& memory) {
  std::vector<std::uint32_t> pages(kChunks * Memory::kChunkPages - 1);
  for (std::uint32_t& page : pages) *memory.allocate(&page) = 1;
  return pages;
}

std::uint32_t resident_chunks(const Memory& memory) {
  std::uint32_t n = 0;
  for (std::uint32_t c = 0; c < kChunks; c++) {
    unsigned char resident = 0;
    REQUIRE(::mincore(memory.page(c * Memory::kChunkPages + 2), 1, &resident) == 0);  // aligned for pages of 64 KiB
    n += resident & 1;
  }
  return n;
}

}  // namespace

TEST_CASE("chunks that become empty at once are given back one at a time") {
  Memory memory(kChunks * kChunkBytes);
  for (const std::uint32_t page : fill(memory)) memory.release(page);
  CHECK(resident_chunks(memory) == kChunks);
  std::uint32_t page = 0;
  *memory.allocate(&page, Memory::kRunMax) = 7;
  const std::uint64_t before = work::meter.units;
  while (memory.has_surplus()) memory.give_back();
  CHECK(work::meter.units - before > limits::kStepWorkMax);
  CHECK(resident_chunks(memory) == 2);
  CHECK(*memory.page(page) == 7);
}

TEST_CASE("every chunk is prepared before its first use, also after it was given back, and none beyond the budget") {
  std::set<char*> prepared;
  Memory memory(kChunks * kChunkBytes - limits::kPageBytes, [&](char* chunk) { prepared.insert(chunk); });
  for (int round = 0; round < 2; round++) {
    prepared.clear();
    const auto pages = fill(memory);
    CHECK(prepared.size() == kChunks - 2);  // the first two have small pages
    CHECK(*prepared.rbegin() - memory.base() == (kChunks - 1) * kChunkBytes);
    for (const std::uint32_t page : pages) memory.release(page);
    while (memory.has_surplus()) memory.give_back();
  }
}
