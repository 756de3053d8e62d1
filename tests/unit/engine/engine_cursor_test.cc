// Cursors that read a fragment as of one moment, and the old versions behind them.
#include <algorithm>

#include "base/prng.h"
#include "unit/engine/engine_indexed_rows.h"

using namespace ndb;
using namespace ndb::store;
using store::testing::IndexedRows;

namespace {

// A held cursor of either kind, and what it has to return.
struct HeldScan {
  explicit HeldScan(IndexedRows& w) : expected(w.sorted()), hashed(std::make_unique<HashCursor>(w.fragment, 0)) {
    hashed->hold(w.pool);
  }
  HeldScan(IndexedRows& w, const SortPlace& first, const SortPlace& last, bool descending)
      : expected(w.sorted(first, last)),
        ranged(std::make_unique<RangeCursor>(w.fragment, w.tree(), first, last, descending)) {
    if (descending) std::ranges::reverse(expected);
    ranged->hold(w.pool);
  }
  // False: it has ended.
  bool read(const IndexedRows& w, std::size_t rows) {
    hashed ? hashed->next(rows, *part) : ranged->next(w.tree(), rows, *part);
    for (const Cursor::Found& row : part->found) given.emplace_back(row.image);
    return hashed ? hashed->position() != kScanEnd : !ranged->at_end();
  }
  bool is_right() const { return hashed ? std::multiset(given.begin(), given.end()) == all() : given == expected; }
  std::multiset<std::string> all() const { return {expected.begin(), expected.end()}; }

  std::vector<std::string> expected, given;
  std::unique_ptr<HashCursor> hashed;
  std::unique_ptr<RangeCursor> ranged;
  std::unique_ptr<CursorRows> part = std::make_unique<CursorRows>();
};

HeldScan draw_scan(IndexedRows& w, Prng& prng) {
  if (prng.chance(0.4)) return HeldScan(w);
  std::string first, last;
  if (prng.chance(0.6)) w.order->append(0, Value::of_uint(prng.below(260)), &first);
  if (prng.chance(0.6)) w.order->append(0, Value::of_uint(250 + prng.below(250)), &last);
  return {w, {first, !first.empty() && prng.chance(0.5)}, {last, last.empty() || prng.chance(0.5)}, prng.chance(0.5)};
}

HeldScan whole_scan(IndexedRows& w, bool ranged) { return ranged ? HeldScan(w, {}, {{}, true}, false) : HeldScan(w); }

void free_garbage(IndexedRows& w) {
  while (w.pool.free_one()) {
  }
}

}  // namespace

TEST_CASE("overlapping cursors each return the rows of their own moment") {
  const std::size_t readers = GENERATE(1u, 4u, 40u);
  IndexedRows w;
  Prng prng(readers);
  for (std::uint64_t id = 0; id < 600; id++) w.put(id, prng.below(500));
  std::vector<HeldScan> scans;
  for (int ended = 0; ended < 60;) {
    for (std::uint64_t n = prng.below(prng.chance(0.01) ? 500 : 8); n > 0; n--)
      prng.chance(0.3) ? w.remove(prng.below(900)) : w.put(prng.below(900), prng.below(500), prng.below(60));
    if (prng.chance(0.1)) free_garbage(w);
    if (scans.size() < readers) scans.push_back(draw_scan(w, prng));
    const auto scan = scans.begin() + static_cast<std::ptrdiff_t>(prng.below(scans.size()));
    if (scan->read(w, 1 + prng.below(40))) continue;
    REQUIRE(scan->is_right());
    scans.erase(scan);
    ended++;
  }
  scans.clear();
  CHECK(w.fragment.old_versions() == nullptr);
  free_garbage(w);
  CHECK(w.pool.used_bytes() == 0);
}

TEST_CASE("a cursor returns wide rows that have all been deleted, in bounded parts") {
  IndexedRows w;
  for (std::uint64_t id = 0; id < 300; id++) w.put(id, id, 10000);
  HeldScan scan = whole_scan(w, GENERATE(false, true));
  for (std::uint64_t id = 0; id < 300; id++) w.remove(id);
  while (scan.read(w, 256)) CHECK(scan.part->found.size() <= limits::kScanBatchBytes / 10000 + 1);
  CHECK(scan.is_right());
}

TEST_CASE("a scan that deletes the rows it has read keeps no versions") {
  IndexedRows w(0);
  for (std::uint64_t id = 0; id < 1000; id++) w.put(id, id % 7);
  HeldScan scan = whole_scan(w, GENERATE(false, true));
  for (std::size_t done = 0; scan.read(w, 50);) {
    for (; done < scan.given.size(); done++) w.remove(w.shape.get(scan.given[done], 0).u);
  }
  CHECK(scan.is_right());
}

TEST_CASE("a row that changes again and again leaves one version") {
  IndexedRows w;
  w.put(1, 0);
  const HeldScan scan(w);
  w.put(1, 1);
  const std::uint64_t used = w.pool.used_bytes();
  for (std::uint64_t v = 2; v < 100; v++) w.put(1, v);
  CHECK(used > 0);
  CHECK(w.pool.used_bytes() == used);
}

TEST_CASE("when old versions fill their memory, the oldest reader loses them and writers go on") {
  IndexedRows w(100000);
  for (std::uint64_t id = 0; id < 200; id++) w.put(id, id, 1000);
  const HeldScan older(w);
  for (std::uint64_t id = 0; id < 60; id++) w.put(id, 0, 1000);
  HeldScan younger(w);
  CHECK(older.hashed->state() == Cursor::State::held);
  for (std::uint64_t id = 60; id < 120; id++) {
    w.put(id, 0, 1000);
    CHECK(w.pool.used_bytes() <= 100000);
  }
  CHECK(older.hashed->state() == Cursor::State::evicted);
  while (younger.read(w, 50)) {
  }
  CHECK(younger.is_right());
}

TEST_CASE("a cursor outlives the rows of its fragment") {
  IndexedRows w;
  w.put(1, 1);
  const HeldScan scan(w);
  w.put(1, 2);
  w.fragment.take_all();
  CHECK(scan.hashed->state() == Cursor::State::orphaned);
  free_garbage(w);
  CHECK(w.pool.used_bytes() == 0);
}
