// Packed rows: their form, and fragments that hold them.
#include <catch2/catch.hpp>
#include <map>
#include <ranges>

#include "base/prng.h"
#include "engine/cursor.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;
using Packs = RowPacker::Packs;

namespace {

// id, then numbers and strings in turn. Column 1 has an index, and the last two were added later.
struct SparseRows {
  static constexpr std::uint16_t kColumns = 24, kCompressed = 6, kAddedCompressed = 22;

  static meta::Table table(bool has_text_key) {
    meta::Table t;
    t.columns = {has_text_key ? testing::column("id", meta::Type::varbinary, false, 8)
                              : testing::column("id", meta::Type::ubigint)};
    for (int c = 1; c < kColumns; c++) {
      const std::string name = "c" + std::to_string(c);
      t.columns.push_back(c % 2 == 0 ? testing::column(name, meta::Type::varbinary, c != 8, 2000)
                                     : testing::column(name, meta::Type::ubigint, c != 9));
    }
    t.primary_key = {0};
    t.added = 2;
    return t;
  }
  SparseRows(bool has_text_key, Packs packs)
      : shape(testing::shape_of(table(has_text_key))),
        packer(shape, packs, ColumnSet().set(kCompressed).set(kAddedCompressed)) {
    std::vector<std::unique_ptr<Tree>> dropped;
    fragment.define_ordered({order}, &dropped);
  }

  std::string draw(std::uint64_t id, double nulls) {
    std::vector<std::string> texts(kColumns);
    std::vector<Value> values(kColumns);
    for (std::uint16_t c = 1; c < kColumns; c++) {
      if (shape.column(c).nullable && prng.chance(nulls)) continue;
      const bool is_long = c == kCompressed || c == kAddedCompressed;
      const std::uint64_t alphabet = prng.chance(0.8) ? 3 : 256;
      texts[c].resize(prng.below(is_long ? 600 : 6));
      for (char& byte : texts[c]) byte = static_cast<char>(prng.below(alphabet));
      values[c] = c % 2 == 0 ? Value::of_bytes(texts[c]) : Value::of_uint(prng.below(50));
    }
    texts[0] = std::to_string(id);
    values[0] = shape.key_in_place() ? Value::of_uint(id) : Value::of_bytes(texts[0]);
    Writer w;
    REQUIRE(shape.encode(values, w) == Error::ok);
    return std::string(w.view());
  }
  std::string key_of(Bytes image) const {
    KeyBuffer buffer;
    return std::string(shape.key_of(image, buffer));
  }
  void change_a_row() {
    const std::string image = draw(prng.below(300), prng.chance(0.3) ? 0 : 0.8), key = key_of(image);
    const std::uint64_t hash = shape.hash(key);
    if (prng.chance(0.2)) {
      CHECK(fragment.remove(key, hash) == (model.erase(key) == 1));
      return;
    }
    if (!model.contains(key) && prng.chance(0.5)) {
      const RowRef ref = fragment.add_uncommitted(hash, image);
      if (prng.chance(0.3)) return fragment.remove_ref(ref);
      fragment.commit_insert(ref);
    }
    REQUIRE(fragment.put(key, hash, image, ++sequence) == Error::ok);
    model[key] = image;
  }
  // By their keys.
  std::map<std::string, std::string> read(HashCursor& cursor, CursorRows& part) const {
    std::map<std::string, std::string> rows;
    while (cursor.position() != kScanEnd) {
      cursor.next(70, part);
      for (const Cursor::Found& row : part.found) rows.emplace(key_of(row.image), row.image);
    }
    return rows;
  }

  Prng prng{1};
  Memory memory{64U << 20};
  Slab slab{memory};
  VersionPool pool{64U << 20};
  RowShape shape;
  RowPacker packer;
  std::shared_ptr<const SortOrder> order = std::make_shared<SortOrder>(meta::OrderedIndex{"c1", {{1, false}}}, shape);
  Fragment fragment{slab, memory, shape, &packer};
  std::map<std::string, std::string> model;
  Sequence sequence = 0;
};

std::string unpacked(const RowPacker& packer, Bytes packed) {
  std::vector<char> room(RowPacker::image_bytes(packed));
  return std::string(packer.unpack(packed, room.data()));
}

}  // namespace

TEST_CASE("a NULL takes a bit in a packed row, and a dense row is not packed") {
  meta::Table t;
  t.columns = {testing::column("id", meta::Type::uinteger)};
  for (int c = 0; c < 64; c++)
    t.columns.push_back(testing::column(std::to_string(c), c < 32 ? meta::Type::ubigint : meta::Type::blob, true));
  t.primary_key = {0};
  const RowShape shape = testing::shape_of(t);
  const RowPacker packer(shape, Packs::worthwhile);
  std::vector<Value> values(65);
  values[0] = Value::of_uint(7);
  Writer sparse, dense;
  REQUIRE(shape.encode(values, sparse) == Error::ok);
  CHECK(packer.pack(sparse.view()).size() == 4 + 64 / 8 + 2);
  CHECK(unpacked(packer, packer.pack(sparse.view())) == sparse.view());
  CHECK(!RowPacker(shape, Packs::none).may_pack(sparse.view()));

  std::fill(values.begin(), values.begin() + 33, Value::of_uint(7));
  std::fill(values.begin() + 33, values.end(), Value::of_bytes("x"));
  REQUIRE(shape.encode(values, dense) == Error::ok);
  CHECK(!packer.may_pack(dense.view()));
}

TEST_CASE("a damaged packed row unpacks within its room, or not at all") {
  SparseRows w(false, Packs::worthwhile);
  int refused = 0;
  for (int n = 0; n < 3000; n++) {
    const std::string image = w.draw(1, 0.8);
    std::string packed(w.packer.pack(image));
    if (packed == image) continue;
    REQUIRE(unpacked(w.packer, packed) == image);
    packed[w.prng.below(packed.size())] = static_cast<char>(w.prng.below(256));
    const std::string result = unpacked(w.packer, packed);
    REQUIRE(result.size() <= RowPacker::image_bytes(packed));
    refused += result.empty() ? 1 : 0;
  }
  CHECK(refused > 100);
}

TEST_CASE("packed rows have the images, the sums, the order and the old versions of plain ones") {
  SparseRows w(GENERATE(false, true), GENERATE(Packs::worthwhile, Packs::half));
  CursorRows part;
  for (int round = 0; round < 8; round++) {
    HashCursor held(w.fragment, 0);
    held.hold(w.pool);
    const auto earlier = w.model;
    for (int n = 0; n < 400; n++) w.change_a_row();
    CompactionPlace place;
    while (w.fragment.compact_some({w.slab, UINT64_MAX, true, true}, &place)) {
    }
    REQUIRE(w.read(held, part) == earlier);
    REQUIRE(w.fragment.has_packed_rows());

    std::uint64_t sum = 0;
    std::map<std::string, std::string> sorted;
    SortBuffer buffer;
    for (const auto& [key, image] : w.model) {
      REQUIRE(w.fragment.image(w.fragment.find(key, w.shape.hash(key))) == image);
      sum += block_hash(image);
      sorted.emplace(w.order->sort_key(image, buffer), image);
    }
    CHECK(w.fragment.checksum() == sum);
    const Tree& tree = *w.fragment.ordered().find(w.order->id());
    RangeCursor(w.fragment, tree, {}, {{}, true}, false).next(tree, 1000, part);
    CHECK(std::ranges::equal(part.found, sorted | std::views::values, {}, &Cursor::Found::image));
  }
  for (const auto& [key, image] : w.model) w.fragment.remove(key, w.shape.hash(key));
  CHECK(!w.fragment.has_packed_rows());
}

TEST_CASE("a scan inflates a compressed value only if it needs it") {
  SparseRows w(false, Packs::worthwhile);
  for (int n = 0; n < 600; n++) w.change_a_row();
  const Filter on_number = *Filter::parse(FilterWriter().is_null(1).view(), w.shape);
  const Filter on_text = *Filter::parse(FilterWriter().like_prefix(SparseRows::kCompressed, "\1").view(), w.shape);
  const Bytes only_key = "\1";
  const Filter& filter = GENERATE(false, true) ? on_text : on_number;
  const bool is_read = GENERATE(false, true);
  CursorRows part;
  part.needs = CursorRows::Needs::of(w.shape, filter, is_read ? nullptr : &only_key);
  HashCursor cursor(w.fragment, 0);
  int left_out = 0;
  for (const auto& [key, image] : w.read(cursor, part)) {
    REQUIRE(w.shape.valid_image(image));
    REQUIRE(filter.matches(image) == filter.matches(w.model.at(key)));
    if (is_read && filter.matches(image)) REQUIRE(image == w.model.at(key));
    left_out += image != w.model.at(key) ? 1 : 0;
  }
  CHECK((left_out > 0) == (&filter == &on_number));
}
