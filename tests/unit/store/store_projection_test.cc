// Rows of random shapes, packed and unpacked.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "store/projection.h"

using namespace ndb;

namespace projection {
using store::Value;

meta::Table draw_table(Prng& prng) {
  constexpr meta::Type kTypes[] = {meta::Type::integer, meta::Type::bigint, meta::Type::varchar, meta::Type::binary};
  meta::Table t;
  t.name = "t";
  for (std::uint64_t c = 0, n = prng.between(2, 20); c < n; c++) {
    const meta::Type type = kTypes[prng.below(4)];
    const bool has_length = type == meta::Type::varchar || type == meta::Type::binary;
    t.columns.push_back({"c" + std::to_string(c), type, has_length ? 12u : 0u, 0, 0, prng.chance(0.5), {}});
  }
  t.primary_key = {static_cast<std::uint16_t>(prng.below(t.columns.size()))};
  t.columns[t.primary_key[0]].nullable = false;
  return t;
}

std::string draw_image(const meta::Table& t, const store::RowShape& shape, Prng& prng) {
  std::vector<Value> values;
  for (const meta::Column& c : t.columns) {
    const Bytes text = Bytes("abcdefghijkl").substr(c.type == meta::Type::varchar ? prng.below(13) : 0);
    values.push_back(c.nullable && prng.chance(0.3) ? Value::null()
                     : c.length != 0                ? Value::of_bytes(text)
                                                    : Value::of_int(static_cast<std::int64_t>(prng.between(1, 999))));
  }
  Writer image;
  REQUIRE(shape.encode(values, image) == Error::ok);
  return std::string(image.view());
}

TEST_CASE("a packed row keeps its key and the wanted columns, and sheds the texts of the others") {
  Prng prng(7);
  for (int round = 0; round < 500; round++) {
    const meta::Table t = draw_table(prng);
    const store::RowShape shape = *store::RowShape::make(t);
    std::vector<std::uint16_t> wanted;
    for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(t.columns.size()); c++) {
      if (prng.chance(0.3)) wanted.push_back(c);
    }
    const store::Projection projection(shape, store::Projection::bits_of(wanted));
    const std::string image = draw_image(t, shape, prng);
    Writer packed, unpacked;
    projection.pack(image, packed);
    const Bytes sent = Reader(packed.view()).bytes32();
    REQUIRE(projection.unpack(sent, unpacked));
    const Bytes row = Reader(unpacked.view()).bytes32();
    REQUIRE(shape.valid_image(row));
    CHECK((sent == row) == projection.packs_images());
    wanted.push_back(t.primary_key[0]);
    for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(t.columns.size()); c++) {
      if (std::ranges::count(wanted, c) != 0) {
        CHECK(shape.is_null(row, c) == shape.is_null(image, c));
        CHECK(shape.stored(row, c) == shape.stored(image, c));
      } else if (shape.column(c).variable) {
        CHECK(shape.stored(row, c).empty());
      }
    }
    CHECK_FALSE(projection.unpack({}, unpacked));
  }
}

}  // namespace projection
