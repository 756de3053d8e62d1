// Workers share their node's DataMemory (lib/txn/node_memory.h).
#include <catch2/catch.hpp>
#include <vector>

#include "env/limits.h"
#include "txn/node_memory.h"

namespace {

struct SharingWorkers {
  static constexpr std::uint64_t kTotal = std::uint64_t{64} << 20;
  std::vector<ndb::txn::MemoryClaim> claims;
  std::vector<std::uint64_t> used;

  explicit SharingWorkers(std::uint32_t count, std::uint64_t total = kTotal)
      : claims(count, ndb::txn::MemoryClaim(std::make_shared<ndb::txn::NodeMemory>(count))), used(count) {
    for (std::size_t w = 0; w < count; w++) {
      claims[w].set_share(total / count);
      claims[w].renew(0);
    }
  }
  bool take(std::size_t w, std::uint64_t bytes) {
    if (!claims[w].covers(used[w])) claims[w].renew(used[w]);
    if (!claims[w].covers(used[w])) return false;
    used[w] += bytes;
    return true;
  }
  void fill(std::size_t w, std::uint64_t bytes = 1024) {
    while (take(w, bytes)) {
    }
  }
};

}  // namespace

TEST_CASE("one worker can fill DataMemory, and another one gets what it frees") {
  constexpr std::uint64_t kForRows = ndb::limits::bytes_for_rows(SharingWorkers::kTotal);
  SharingWorkers w(GENERATE(2U, 4U, 32U));
  w.fill(0);
  CHECK(w.used[0] > kForRows - SharingWorkers::kTotal / 256);
  w.fill(1);
  CHECK(w.used[0] + w.used[1] < kForRows + SharingWorkers::kTotal / 256);
  CHECK(w.claims[1].is_short(w.used[1]));
  w.claims[0].renew(w.used[0] /= 2);
  w.fill(1);
  CHECK(w.used[0] + w.used[1] > kForRows - SharingWorkers::kTotal / 256);
  CHECK(w.used[0] + w.used[1] < kForRows + SharingWorkers::kTotal / 256);
}

TEST_CASE("a worker stays below its own limit in a larger node") {
  SharingWorkers w(4, 3 * ndb::limits::kWorkerBytesMax);
  w.fill(0, std::uint64_t{1} << 24);
  CHECK(w.used[0] < ndb::limits::kWorkerBytesMax);
  CHECK(w.take(1, 1024));
}

TEST_CASE("the rows that all workers have fetched count together") {
  SharingWorkers w(4);
  CHECK(w.claims[0].admit(SharingWorkers::kTotal / 4 * 3));
  CHECK_FALSE(w.claims[1].admit(SharingWorkers::kTotal / 2));
  w.claims[0].renew(SharingWorkers::kTotal / 4);
  CHECK(w.claims[1].admit(SharingWorkers::kTotal / 2));
}
