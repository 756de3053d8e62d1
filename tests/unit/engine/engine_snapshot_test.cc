// Old versions for snapshots, whose changes arrive in any order of epochs, beside cursors.
#include <list>
#include <set>

#include "base/prng.h"
#include "base/work.h"
#include "unit/engine/engine_indexed_rows.h"

namespace ndb::store::snapshot_test {

using testing::IndexedRows;
using Images = std::map<std::uint64_t, std::string>;

class Held final : public OpenSnapshots::Holder {
 public:
  Held(IndexedRows& w, Epoch least) : w_(w), handle_(w.pool.add_snapshot(*this, least)) {}
  ~Held() { evict(); }
  Held(const Held&) = delete;
  Held& operator=(const Held&) = delete;

  void fix(Epoch e) { handle_ = w_.pool.fix_snapshot(handle_, epoch = e); }
  void evict() override {
    if (!std::exchange(evicted, true)) w_.pool.remove_snapshot(handle_);
  }
  Epoch epoch = 0;  // 0: it is opening
  bool evicted = false;

 private:
  IndexedRows& w_;
  OpenSnapshots::Handle handle_;
};

// A fragment, and each row's history by epoch.
struct Rows : IndexedRows {
  using IndexedRows::IndexedRows;
  void change(std::uint64_t id, std::optional<std::uint64_t> v, Epoch epoch) {
    if (!history[id].empty()) epoch = std::max(epoch, history[id].rbegin()->first);
    if (!pool.snapshots().empty()) fragment.serve_snapshots(pool, epoch);
    v ? put(id, *v) : remove(id);
    history[id][epoch] = v ? model[id] : "";
  }
  Images as_of(Epoch epoch) const {
    Images rows;
    for (const auto& [id, images] : history) {
      const auto later = images.upper_bound(epoch);
      if (later != images.begin() && !std::prev(later)->second.empty()) rows[id] = std::prev(later)->second;
    }
    return rows;
  }
  void check(Epoch epoch, std::size_t batch = 50) {
    const Images expected = as_of(epoch);
    Images by_key;
    for (const auto& [id, images] : history) {
      const Bytes image = fragment.image_as_of(key(id), shape.hash(key(id)), epoch);
      if (!image.empty()) by_key[id] = image;
    }
    REQUIRE(by_key == expected);
    CursorRows part;
    std::multiset<std::string> scanned;
    HashCursor hashed(fragment, 0);
    for (hashed.read_as_of(epoch); hashed.position() != kScanEnd;) {
      hashed.next(batch, part);
      for (const Cursor::Found& row : part.found) scanned.emplace(row.image);
    }
    std::vector<std::string> ranged;
    RangeCursor range(fragment, tree(), {}, {{}, true}, false);
    for (range.read_as_of(epoch); !range.at_end();) {
      range.next(tree(), batch, part);
      for (const Cursor::Found& row : part.found) ranged.emplace_back(row.image);
    }
    const Images present = std::exchange(model, expected);
    const std::vector<std::string> in_order = sorted();
    model = present;
    REQUIRE(ranged == in_order);
    REQUIRE(scanned == std::multiset(in_order.begin(), in_order.end()));
  }
  void free_all() {
    while (pool.free_one()) {
    }
  }
  std::map<std::uint64_t, std::map<Epoch, std::string>> history;
};

TEST_CASE("snapshots see the ends of their epochs, in whatever order commits arrive") {
  const std::uint64_t seed = GENERATE(range(1u, 13u));
  Prng prng(seed);
  Rows w(seed % 3 == 0 ? 12'000 : 1u << 20);
  std::list<Held> snapshots;
  std::unique_ptr<HashCursor> cursor;
  Epoch present = 3;
  for (int i = 0; i < 1500; i++) {
    if (prng.chance(0.05)) present++;
    if (prng.chance(0.02)) snapshots.emplace_back(w, present);
    if (prng.chance(0.01)) (cursor = std::make_unique<HashCursor>(w.fragment, 0))->hold(w.pool);
    if (prng.chance(0.01)) cursor.reset();
    if (prng.chance(0.2)) w.pool.free_one();
    snapshots.remove_if([&](const Held& s) { return s.evicted || prng.chance(0.008); });
    for (Held& s : snapshots) {
      if (s.epoch == 0 && prng.chance(0.05)) s.fix(present++);
      if (s.epoch != 0 && prng.chance(0.02)) w.check(s.epoch, prng.between(1, 30));
    }
    const auto v = prng.chance(0.2) ? std::nullopt : std::optional(prng.below(20));
    w.change(prng.below(40), v, present - prng.below(3));
  }
  snapshots.clear();
  cursor.reset();
  w.free_all();
  CHECK(w.pool.used_bytes() == 0);
  CHECK(w.fragment.old_versions() == nullptr);
}

TEST_CASE("only the first change of a row after a snapshot keeps a version, and later ones look none up") {
  Rows w;
  const auto change_all = [&](Epoch epoch) {
    const std::uint64_t before = work::meter.units;
    for (std::uint64_t id = 0; id < 100; id++) w.change(id, 7, epoch);
    return work::meter.units - before;
  };
  change_all(1);
  const std::uint64_t without = change_all(1);
  Held snapshot(w, 1);
  snapshot.fix(1);
  CHECK(change_all(2) > without);
  const std::uint64_t used = w.pool.used_bytes();
  change_all(2);
  CHECK(change_all(3) == without);
  CHECK(w.pool.used_bytes() == used);
  w.check(1);
}

TEST_CASE("a row whose sequence number is ahead of its stream keeps its version") {
  Rows w;
  w.sequence = 1000;
  w.change(1, 1, 1);
  w.sequence = 0;
  Held snapshot(w, 1);
  snapshot.fix(1);
  w.change(2, 2, 2);
  w.change(1, 2, 2);
  w.check(1);
}

TEST_CASE("without memory the oldest snapshot ends, and a younger one goes on") {
  Rows w(30'000);
  for (std::uint64_t id = 0; id < 100; id++) w.change(id, id, 1);
  Held older(w, 1);
  older.fix(1);
  for (std::uint64_t id = 0; id < 50; id++) w.change(id, 0, 2);
  Held younger(w, 2);
  younger.fix(2);
  CHECK_FALSE(older.evicted);
  for (std::uint64_t id = 0; id < 60; id++) w.change(id, 1, 3);
  CHECK(older.evicted);
  REQUIRE_FALSE(younger.evicted);
  CHECK(w.pool.used_bytes() <= 30'000);
  w.check(2);
}

TEST_CASE("a fragment that is dropped under a snapshot frees its versions") {
  Rows w;
  w.change(1, 1, 1);
  Held snapshot(w, 1);
  snapshot.fix(1);
  w.change(1, 2, 2);
  CHECK(w.pool.used_bytes() > 0);
  w.fragment.take_all();
  w.free_all();
  CHECK(w.pool.used_bytes() == 0);
  CHECK_FALSE(snapshot.evicted);
}

TEST_CASE("a version that is inherited while a second order is being built enters that order once") {
  Rows source, heir;
  std::optional<Held> kept(std::in_place, source, 1), inherited(std::in_place, heir, 1);
  for (std::uint64_t id = 0; id < 10; id++) source.change(id, 3, 1);
  kept->fix(1);
  inherited->fix(1);
  for (std::uint64_t id = 0; id < 10; id++) {
    source.change(id, 4, 2);
    heir.put(id, 4);
  }
  heir.history = source.history;
  heir.fragment.serve_snapshots(heir.pool, 2);

  meta::OrderedIndex by_key{"by_v", {{1, false}}};
  by_key.id = heir.order->id() ^ meta::OrderedIndex::kByKey;
  std::vector<std::unique_ptr<Tree>> dropped;
  heir.fragment.define_ordered({heir.order, std::make_shared<SortOrder>(by_key, heir.shape)}, &dropped);
  source.fragment.old_versions()->each_from({}, [&](const OldVersions::Portable& version, const OldImage& old) {
    heir.fragment.inherit_version(heir.pool, version, old.image);
    return true;
  });
  const std::uint64_t used = heir.pool.used_bytes();
  while (heir.fragment.build_some(3)) {
  }
  REQUIRE(heir.pool.used_bytes() == used);
  heir.check(1);
  inherited.reset();
  heir.free_all();
  CHECK(heir.pool.used_bytes() == 0);
}

}  // namespace ndb::store::snapshot_test
