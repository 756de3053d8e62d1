// A converter that copies stored forms gives the same image as encoding the values would.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "store/row_converter.h"

using namespace ndb;
using namespace ndb::store;

namespace {

meta::Table table_of_all_kinds() {
  using meta::Type;
  meta::Table t;
  t.columns = {{.name = "id", .type = Type::integer, .nullable = false},
               {.name = "word", .type = Type::varchar, .length = 12},
               {.name = "n", .type = Type::bigint},
               {.name = "code", .type = Type::character, .length = 5},
               {.name = "x", .type = Type::float64},
               {.name = "raw", .type = Type::varbinary, .length = 12},
               {.name = "later", .type = Type::varchar, .length = 12}};
  t.primary_key = {0};
  t.added = 1;
  return t;
}

Value any_value(const meta::Column& c, Prng& prng) {
  static constexpr const char* kTexts[] = {"", "a", "bc ", "12345"};
  if (c.nullable && prng.chance(0.2)) return Value::null();
  if (c.type == meta::Type::float64) return Value::of_double(prng.chance(0.5) ? -0.0 : 2.5);
  if (is_integer(c.type)) return Value::of_int(static_cast<std::int64_t>(prng.below(300)) - 100);
  return Value::of_bytes(kTexts[prng.below(std::size(kTexts))]);
}

// Some of the columns in another order, with another key, other sizes of integers, and fewer nulls.
meta::Table any_target(const meta::Table& from, Prng& prng) {
  meta::Table t;
  for (meta::Column c : from.columns) {
    if (c.name != "id" && prng.chance(0.3)) continue;
    if (is_integer(c.type)) c.type = static_cast<meta::Type>(prng.between(1, 10));
    c.nullable = c.nullable && prng.chance(0.8);
    t.columns.insert(t.columns.begin() + static_cast<std::ptrdiff_t>(prng.below(t.columns.size() + 1)), c);
  }
  t.primary_key = {static_cast<std::uint16_t>(prng.below(t.columns.size()))};
  return t;
}

}  // namespace

TEST_CASE("converted rows equal rows that are encoded from the same values") {
  Prng prng(1);
  const meta::Table from = table_of_all_kinds();
  int fitting = 0;
  for (int round = 0; round < 1000; round++) {
    const meta::Table to = any_target(from, prng);
    const RowConverter converter(from, to);
    std::vector<Value> values, kept;
    values.reserve(from.columns.size());
    kept.reserve(to.columns.size());
    for (const meta::Column& c : from.columns) values.push_back(any_value(c, prng));
    Writer image, expected, converted;
    REQUIRE(converter.from().encode(values, image) == Error::ok);
    for (const meta::Column& c : to.columns)
      kept.push_back(converter.from().get(image.view(), static_cast<std::uint16_t>(from.column(c.name))));
    expected.raw("before");
    converted.raw("before");
    const Error error = converter.to().encode(kept, expected);
    REQUIRE(converter.convert(image.view(), converted).error == error);
    REQUIRE(converted.view() == expected.view());
    fitting += error == Error::ok ? 1 : 0;
  }
  CHECK((fitting > 100 && fitting < 900));
}
