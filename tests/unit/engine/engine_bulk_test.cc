// Ordered indexes in bulk: built by sorting beside writers, postponed, swept after whole buckets have gone.
#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "base/prng.h"
#include "engine/fragment.h"
#include "engine/sorted_run.h"
#include "unit/store/store_tables.h"

namespace ndb::store {
namespace {

// A fragment of (id, n, path), with an index on n and one on (path DESC, n), and what it has to hold.
class BulkRows {
 public:
  explicit BulkRows(std::uint64_t seed) : random_(seed) {}

  void define() {
    for (const std::vector<meta::OrderedIndex::Part>& parts :
         {std::vector<meta::OrderedIndex::Part>{{1, false}}, {{2, true}, {1, false}}}) {
      const meta::OrderedIndex index{.name = "i", .parts = parts, .id = 100 + orders_.size()};
      orders_.push_back(std::make_shared<SortOrder>(index, shape_));
    }
    std::vector<std::unique_ptr<Tree>> dropped;
    fragment.define_ordered(orders_, &dropped);
  }
  void put(std::uint64_t id) {
    const std::string path = std::string(random_.below(3) * 30, '/') + std::to_string(random_.below(2000));
    const Value n = Value::of_int(static_cast<std::int64_t>(random_.below(500)));
    Writer image;
    REQUIRE(shape_.encode(std::vector{Value::of_uint(id), n, Value::of_bytes(path)}, image) == Error::ok);
    put_image(std::string(image.view()));
  }
  void put_image(const std::string& image) {
    KeyBuffer buffer;
    const Bytes key = shape_.key_of(image, buffer);
    REQUIRE(fragment.put(key, shape_.hash(key), image, 1) == Error::ok);
    model_[std::string(key)] = image;
  }
  void write(std::uint64_t ids) {
    const auto some = model_.lower_bound(std::string(1, static_cast<char>(random_.below(256))));
    if (some == model_.end() || random_.chance(0.6)) return put(random_.below(ids));
    REQUIRE(fragment.remove(some->first, shape_.hash(some->first)));
    model_.erase(some);
  }
  // Returns their images.
  std::vector<std::string> remove_buckets(double share) {
    BucketSet buckets;
    for (std::size_t b = 0; b < buckets.size(); b++) buckets[b] = random_.chance(share);
    fragment.remove_buckets(buckets, {0, std::uint64_t{1} << 32});
    std::vector<std::string> gone;
    std::erase_if(model_, [&](const auto& row) {
      if (!buckets[meta::bucket_of(shape_.hash(row.first))]) return false;
      gone.push_back(row.second);
      return true;
    });
    return gone;
  }
  // False: the pass has ended.
  bool compact(CompactionPlace* place, bool moves_all) {
    return fragment.compact_some({slab, work::meter.units + 50, true, moves_all}, place);
  }
  const Tree& tree(std::size_t n) const { return *fragment.ordered().find(orders_.at(n)->id()); }
  void check() const {
    REQUIRE(fragment.ordered().complete());
    for (std::size_t n = 0; n < orders_.size(); n++) {
      std::map<std::string, Bytes> sorted;
      SortBuffer buffer;
      for (const auto& [key, image] : model_) sorted.emplace(orders_[n]->sort_key(image, buffer), image);
      std::vector<RowRef> rows;
      tree(n).range({"", false}, {"", true}, false, SIZE_MAX, rows);
      std::erase_if(rows, [&](RowRef row) { return fragment.row(row)->removed(); });
      REQUIRE(rows.size() == sorted.size());
      auto row = rows.begin();
      for (const auto& [key, image] : sorted) {
        KeyBuffer gathered;
        const Bytes primary = shape_.key_of(image, gathered);
        if (*row++ != fragment.find(primary, shape_.hash(primary))) FAIL("an entry names another slot");
      }
    }
  }

 private:
  static meta::Table table() {
    meta::Table t;
    t.columns = {testing::column("id", meta::Type::uinteger), testing::column("n", meta::Type::bigint, true),
                 testing::column("path", meta::Type::varchar, true, 100)};
    t.primary_key = {0};
    return t;
  }
  RowShape shape_ = testing::shape_of(table());
  Prng random_;
  OrderedIndexes::Orders orders_;
  std::map<std::string, std::string> model_;  // by key

 public:
  Memory memory{std::uint64_t{256} << 20};
  Slab slab{memory};
  Fragment fragment{slab, memory, shape_};
};

}  // namespace

TEST_CASE("a run sorts keys of any length in bounded steps, and gives its memory back") {
  const auto rows = GENERATE(as<std::size_t>(), 0, 1, 48, 49, 2048, 2049, 40000);
  const auto shared = GENERATE(as<std::size_t>(), 0, 7, 70);
  Memory memory(std::uint64_t{64} << 20);
  Prng random(rows + shared);
  std::set<std::string> keys;
  while (keys.size() < rows) {
    std::string key(shared * random.below(2), 'k');
    for (std::uint64_t left = random.below(20); left > 0; left--) key += "ab\xff"[random.below(3)];
    keys.insert(key + '.');
  }
  {
    std::vector<Bytes> shuffled(keys.begin(), keys.end());
    for (std::size_t i = 1; i < shuffled.size(); i++) std::swap(shuffled[i], shuffled[random.below(i + 1)]);
    SortedRun run(memory, SIZE_MAX);
    REQUIRE(std::ranges::all_of(shuffled, [&](Bytes key) { return run.add(key, 1); }));
    std::uint64_t longest = 0;
    for (bool is_sorted = false; !is_sorted;) {
      const std::uint64_t before = work::meter.units;
      is_sorted = run.sort_some(before + 100);
      longest = std::max(longest, work::meter.units - before);
    }
    CHECK(longest < 300);
    std::size_t i = 0;
    CHECK(std::ranges::all_of(keys, [&](const std::string& key) { return run[i++].key == key; }));
  }
  CHECK(memory.used_bytes() == 0);
}

TEST_CASE("an index is built beside writers and compaction, with any memory for sorting") {
  const auto run_bytes = GENERATE(as<std::size_t>(), 0, 3000, 100000, SIZE_MAX);
  const auto writes = GENERATE(0, 1, 10);
  BulkRows rows(run_bytes + static_cast<std::size_t>(writes));
  for (std::uint64_t id = 0; id < 8000; id++) rows.put(id);
  rows.define();
  CompactionPlace place;
  while (rows.fragment.build_some(20, run_bytes)) {
    for (int i = 0; i < writes; i++) rows.write(10000);
    if (writes != 0 && !rows.compact(&place, true)) place = {};
  }
  rows.check();
  if (writes != 0) return;
  CHECK(rows.tree(0).bytes() < 8000 * Tree::kRowBytes * 103 / 100);  // or a full node could not restart
  CHECK(rows.tree(1).bytes() < 8000 * Tree::kRowBytes * 107 / 100);
  if (run_bytes == SIZE_MAX) CHECK(rows.tree(0).rows_read() + rows.tree(1).rows_read() == 0);
}

TEST_CASE("a fragment that is being filled reserves the memory of its indexes, and builds them afterwards") {
  BulkRows rows(1);
  rows.define();
  rows.fragment.postpone_ordered(100);
  for (std::uint64_t id = 0; id < 100; id++) rows.put(id);
  rows.check();
  for (std::uint64_t id = 100; id < 5000; id++) rows.put(id);
  CHECK(rows.fragment.ordered().bytes() == 0);
  CHECK(rows.slab.reserved_bytes() == Tree::kRowBytes * 2 * 5000);
  for (int i = 0; i < 1000; i++) rows.write(6000);
  rows.fragment.resume_ordered();
  while (rows.fragment.build_some(100, SIZE_MAX)) CHECK(rows.fragment.ordered().has_reserved_memory());
  CHECK(rows.slab.reserved_bytes() == 0);
  rows.check();
}

TEST_CASE("whole buckets go without a search, and may return before their entries are swept") {
  const auto seed = GENERATE(as<std::uint64_t>(), 1, 2, 3);
  BulkRows rows(seed);
  rows.define();
  for (std::uint64_t id = 0; id < 20000; id++) rows.put(id);
  for (const double share : {0.5, 0.02, 0.95, 1.0}) {
    const std::vector<std::string> gone = rows.remove_buckets(share);
    CHECK(rows.slab.stale_bytes() > 0);
    rows.check();
    for (std::size_t i = 0; i < gone.size(); i += 7) rows.put_image(gone[i]);
    CompactionPlace place;
    for (int step = 0; rows.compact(&place, seed != 1); step++) {
      rows.write(25000);
      if (step % 50 == 49 && seed == 3) rows.remove_buckets(0.01);
    }
    rows.check();
    for (place = {}; rows.compact(&place, false);) {
    }
    CHECK(rows.slab.stale_bytes() == 0);
    CHECK(rows.tree(1).rows() == rows.fragment.rows());
    rows.check();
  }
  rows.remove_buckets(0.5);
  while (rows.fragment.drop_some()) {
  }
  CHECK(rows.memory.used_bytes() == 0);
}

TEST_CASE("inserts of keys with a long common beginning read few rows") {
  const auto ascends = GENERATE(false, true);
  meta::Table t;
  t.columns = {testing::column("path", meta::Type::varchar, false, 100)};
  t.primary_key = {0};
  const RowShape shape = testing::shape_of(t);
  Memory memory(std::uint64_t{64} << 20);
  Slab slab(memory);
  Fragment fragment(slab, memory, shape);
  std::vector<std::unique_ptr<Tree>> dropped;
  const meta::OrderedIndex index{.name = "i", .parts = {{0, false}}, .id = 64};
  fragment.define_ordered({std::make_shared<SortOrder>(index, shape)}, &dropped);
  constexpr std::uint64_t kRows = 30000;
  for (std::uint64_t i = 0; i < kRows; i++) {
    const std::uint64_t n = ascends ? i : i * 7919 % kRows;
    const std::string path = std::to_string(n / 10000) + "/customers/invoices/2024/" + std::to_string(100000 + n);
    Writer image;
    REQUIRE(shape.encode(std::vector{Value::of_bytes(path)}, image) == Error::ok);
    KeyBuffer buffer;
    const Bytes key = shape.key_of(image.view(), buffer);
    REQUIRE(fragment.put(key, shape.hash(key), image.view(), 1) == Error::ok);
  }
  CHECK(fragment.ordered().find(64)->rows_read() < kRows / 2);
}

}  // namespace ndb::store
