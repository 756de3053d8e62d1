// Scans for a word, which follow the postings of a fragment.
#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "base/prng.h"
#include "engine/cursor.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;

namespace {

struct WordLists {
  static meta::Table table() {
    meta::Table t;
    t.columns = {testing::column("id", meta::Type::uinteger),
                 testing::column("list", meta::Type::varbinary, false, 320)};
    t.primary_key = {0};
    return t;
  }
  explicit WordLists(std::uint64_t bytes = 64U << 20) : memory(bytes) { fragment.index_words(1); }

  // Some are common, most are rare, and a few are long or empty.
  std::string draw_word() {
    if (prng.chance(0.005)) return std::string(prng.below(2) * (150 + prng.below(106)), 'z');
    return std::to_string(prng.below(1 + prng.below(1 + prng.below(prng.chance(0.5) ? 30 : 30000))));
  }
  std::string key_of(std::uint32_t id) const { return {reinterpret_cast<const char*>(&id), sizeof id}; }
  Error put(std::uint32_t id, const std::vector<std::string>& words) {
    Writer list, image;
    for (const std::string& word : words) {
      if (list.size() + ListedWord{word}.bytes() <= 320) append_word({word, 1}, list);
    }
    REQUIRE(shape.encode(std::vector{Value::of_uint(id), Value::of_bytes(list.view())}, image) == Error::ok);
    const Error e = fragment.put(key_of(id), shape.hash(key_of(id)), image.view(), ++sequence);
    if (e == Error::ok) model[id] = image.view();
    return e;
  }
  Error put(std::uint32_t id) {
    std::vector<std::string> words(prng.below(20));
    for (std::string& word : words) word = draw_word();
    return put(id, words);
  }
  void remove(std::uint32_t id) {
    CHECK(fragment.remove(key_of(id), shape.hash(key_of(id))) == (model.erase(id) == 1));
  }

  Filter filter_for(const SoughtWord& word) const {
    return *Filter::parse(FilterWriter().has_word(1, word).view(), shape);
  }
  std::multiset<std::string> expected(const SoughtWord& word) const {
    std::multiset<std::string> images;
    for (const auto& [id, image] : model) {
      if (has_word(shape.stored(image, 1), word)) images.insert(image);
    }
    return images;
  }
  std::multiset<std::string> read(HashCursor& cursor, const SoughtWord& word) {
    const Filter filter = filter_for(word);
    std::multiset<std::string> images;
    for (visited = 0; cursor.position() != kScanEnd; visited += part.found.size()) {
      cursor.next(1 + prng.below(300), part, &filter);
      for (const Cursor::Found& row : part.found) {
        if (filter.matches(row.image)) images.emplace(row.image);
      }
    }
    return images;
  }
  std::multiset<std::string> search(const SoughtWord& word) {
    HashCursor cursor(fragment, 0);
    return read(cursor, word);
  }

  Prng prng{1};
  Memory memory;
  Slab slab{memory};
  VersionPool pool{64U << 20};
  RowShape shape = testing::shape_of(table());
  Fragment fragment{slab, memory, shape};
  std::map<std::uint32_t, std::string> model;
  Sequence sequence = 0;
  CursorRows part;
  std::size_t visited = 0;  // rows, by the last scan
};

}  // namespace

TEST_CASE("a scan for a word or a prefix visits exactly its rows, while they come, change, move and go") {
  WordLists w;
  for (const double removals : {0.0, 0.2, 0.2, 0.9, 0.95, 0.1}) {
    const std::string held_word = w.draw_word();
    const auto earlier = w.expected({held_word, true});
    HashCursor held(w.fragment, 0);
    held.hold(w.pool);
    for (int n = 0; n < 4000; n++) {
      const auto id = static_cast<std::uint32_t>(w.prng.below(3000));
      w.prng.chance(removals) ? w.remove(id) : void(w.put(id));
    }
    CompactionPlace place;
    while (w.fragment.compact_some({w.slab, work::meter.units + 20, true, true}, &place)) {
    }
    REQUIRE(w.read(held, {held_word, true}) == earlier);
    for (int n = 0; n < 40; n++) {
      const std::string key = w.draw_word();
      const SoughtWord word{key, !key.empty() && w.prng.chance(0.5)};
      REQUIRE(w.search(word) == w.expected(word));
      if (!word.is_prefix || key.size() < 20) CHECK(w.visited == w.expected(word).size());
    }
  }
  while (!w.model.empty()) w.remove(w.model.begin()->first);
  CHECK(w.fragment.bytes() < 3 * limits::kPageBytes);
}

TEST_CASE("a prefix of very many words is found by reading all rows") {
  WordLists w;
  for (std::uint32_t id = 0; id < 3000; id++) {
    std::vector<std::string> words;
    for (std::uint32_t n = 0; n < 20; n++) words.push_back((id % 9 == 0 ? "b" : "a") + std::to_string(id * 20 + n));
    w.put(id, words);
  }
  CHECK(w.search({"a", true}) == w.expected({"a", true}));
  CHECK(w.visited == 3000);
}

TEST_CASE("rows with the same hash keep their common word when one of them goes") {
  WordLists w;
  std::map<std::uint32_t, std::uint32_t> ids;  // by hash
  std::uint32_t second = 0;
  const auto hash_of = [&](std::uint32_t id) { return meta::index_hash(w.shape.hash(w.key_of(id))); };
  while (ids.emplace(hash_of(second), second).second) second++;
  w.put(ids.at(hash_of(second)), {"both", "first"});
  w.put(second, {"both", "second"});
  CHECK(w.search({"both"}).size() == 2);
  CHECK(w.search({"first"}).size() == 1);
  GENERATE(false, true) ? w.remove(second) : void(w.put(second, {"other"}));
  CHECK(w.search({"both"}).size() == 1);
  CHECK(w.search({"second"}).empty());
  CHECK(w.visited == 0);
}

TEST_CASE("a search is right even if the postings have found no memory") {
  WordLists w(6 * limits::kPageBytes);
  std::uint32_t id = 0;
  const auto words = [&] {
    std::vector<std::string> all{"all"};
    for (std::uint32_t n = 0; n < 34; n++) all.push_back(std::to_string(100000 + id * 34 + n));
    return all;
  };
  w.put(id, words());
  w.memory.set_budget(w.memory.used_bytes());
  for (id = 1; w.put(id, words()) == Error::ok;) id++;
  CHECK(w.search({"all"}).size() == w.model.size());
  CHECK(w.search({std::to_string(100000 + (id - 1) * 34)}).size() == 1);
  CHECK(w.visited == w.model.size());
}
