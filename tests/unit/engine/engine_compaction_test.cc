// Moving rows, segments and nodes out of sparse pages.
#include "base/prng.h"
#include "unit/engine/engine_indexed_rows.h"

using namespace ndb;
using namespace ndb::store;
using store::testing::IndexedRows;

namespace {

// One pass; `between` runs after each of its steps.
template <class F>
void compact(IndexedRows& w, bool everything, F between) {
  for (unsigned quarters = 1; quarters <= 4; quarters++) {
    for (std::uint32_t page = w.slab.pages(); page-- > 0;) w.slab.drain(page, quarters);
  }
  CompactionPlace place;
  for (bool more = true; more; between()) {
    const std::uint64_t before = work::meter.units;
    more = w.fragment.compact_some({w.slab, before + 500, true, everything}, &place);
    REQUIRE(work::meter.units - before < 2000);
  }
}

bool agrees_with_model(const IndexedRows& w) {
  for (const auto& [id, image] : w.model) {
    if (w.find(id) == 0 || w.fragment.image(w.find(id)) != image) return false;
  }
  std::vector<RowRef> refs;
  w.tree().range({}, {{}, true}, false, SIZE_MAX, refs);
  return std::ranges::equal(refs, w.sorted(), {}, [&](RowRef ref) { return w.fragment.image(ref); });
}

}  // namespace

TEST_CASE("after scattered deletes, compaction leaves about the memory that the remaining rows need") {
  const std::uint64_t kept = GENERATE(1u, 4u);  // of ten
  IndexedRows w, fresh;
  for (std::uint64_t id = 0; id < 60000; id++) w.put(id, id);
  for (std::uint64_t id = 0; id < 60000; id++) id % 10 < kept ? fresh.put(id, id) : w.remove(id);
  const std::uint64_t needed = fresh.memory.used_bytes();
  CHECK(w.memory.used_bytes() > 2 * needed);
  for (int pass = 0; pass < 2; pass++) compact(w, false, [] {});
  CHECK(w.memory.used_bytes() <= needed * 5 / 4 + 4 * limits::kPageBytes);
  CHECK(w.slab.reclaimable_bytes() == 0);
  CHECK_FALSE(w.fragment.has_sparse_index());
  CHECK(agrees_with_model(w));
}

TEST_CASE("rows come, change and go while every slot moves") {
  IndexedRows w;
  Prng prng(1);
  for (std::uint64_t id = 0; id < 30000; id++) w.put(id, prng.below(1000), prng.below(30));
  REQUIRE(w.tree().height() == 3);
  for (const double removes : {0.3, 0.9, 1.0}) {
    compact(w, true, [&] {
      for (int i = 0; i < 40; i++)
        prng.chance(removes) ? w.remove(prng.below(30000)) : w.put(prng.below(30000), prng.below(1000), prng.below(30));
    });
    CHECK(agrees_with_model(w));
  }
  while (w.fragment.drop_some()) {
  }
  CHECK(w.memory.used_bytes() == 0);
  CHECK(w.slab.draining_bytes() == 0);
}

TEST_CASE("new rows take draining pages back instead of new ones") {
  IndexedRows w;
  for (std::uint64_t id = 0; id < 200; id++) w.put(id, 0, 900);
  for (std::uint64_t id = 0; id < 200; id += 2) w.remove(id);
  const std::uint64_t used = w.memory.used_bytes();
  for (std::uint32_t page = 0; page < w.slab.pages(); page++) w.slab.drain(page, 4);
  CHECK(w.slab.draining_bytes() > 0);
  for (int i = 0; i < 100; i++) w.slab.allocate(w.slab.slot_bytes(w.find(1)));
  CHECK(w.memory.used_bytes() == used);
}
