#include <catch2/catch.hpp>
#include <deque>
#include <map>

#include "base/prng.h"
#include "store/decimal.h"
#include "store/groups.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;

namespace {

// Rows of (id, g, v), which two data nodes aggregate and a client merges.
struct Aggregated {
  Aggregated(meta::Column g, meta::Column v) {
    meta::Table t;
    t.name = "t";
    t.columns = {testing::column("id", meta::Type::integer), std::move(g), std::move(v)};
    t.primary_key = {0};
    shape = testing::shape_of(t);
  }
  void add(Value g, Value v) {
    Writer image;
    REQUIRE(shape.encode({{Value::of_int(std::ssize(images)), g, v}}, image) == Error::ok);
    images.emplace_back(image.view());
  }
  Groups merged(const Aggregation& asked) const {
    const auto parsed = Aggregation::parse(asked.encoded(), shape);
    REQUIRE(parsed);
    const std::vector<Bytes> all(images.begin(), images.end());
    Groups client(shape, asked);
    for (const auto part : {std::span(all).first(all.size() / 2), std::span(all).subspan(all.size() / 2)}) {
      Groups node(shape, *parsed);
      node.add(part);
      Writer answer;
      node.write(answer);
      CHECK(answer.size() <= node.bytes());
      REQUIRE(client.merge(answer.view()));
    }
    client.finish();
    return client;
  }
  RowShape shape;
  std::deque<std::string> images;
};

meta::Column nullable(const char* name, meta::Type type, std::uint8_t precision = 0) {
  return testing::column(name, type, true, 0, precision);
}

meta::Column collated(const char* name) {
  meta::Column c = testing::column(name, meta::Type::varchar, true, 40);
  c.collation = meta::Collation::utf8mb4_general_ci;
  c.characters = 10;
  return c;
}

const std::vector<Aggregate> kAllOfV{
    {Function::count_rows}, {Function::sum, 2}, {Function::min, 2}, {Function::max, 2}};

}  // namespace

TEST_CASE("groups: merged answers agree with a map, for short and long keys") {
  using enum meta::Type;
  Aggregated rows(nullable("g", GENERATE(mediumint, bigint)), nullable("v", GENERATE(tinyint, mediumint, bigint)));
  struct Expected {
    std::uint64_t rows = 0;
    std::vector<std::int64_t> values;
  };
  std::map<std::optional<std::int64_t>, Expected> model;
  Prng prng(1);
  for (int i = 0; i < 3000; i++) {
    const auto g = static_cast<std::int64_t>(prng.below(700)) - 350,
               v = static_cast<std::int64_t>(prng.below(256)) - 128;
    const bool no_g = prng.chance(0.01), no_v = prng.chance(0.3);
    rows.add(no_g ? Value::null() : Value::of_int(g), no_v ? Value::null() : Value::of_int(v));
    Expected& e = model[no_g ? std::nullopt : std::optional(g)];
    e.rows++;
    if (!no_v) e.values.push_back(v);
  }
  const Groups groups = rows.merged({{1}, kAllOfV});
  REQUIRE(groups.size() == model.size());
  std::string scratch;
  for (std::size_t g = 0; g < groups.size(); g++) {
    const Value key = groups.key(g, 0);
    const Expected& e = model.at(key.is_null() ? std::nullopt : std::optional(key.i));
    REQUIRE(groups.aggregate(0).count(g) == e.rows);
    REQUIRE(groups.aggregate(1).count(g) == e.values.size());
    if (e.values.empty()) continue;
    std::int64_t sum = 0;
    for (const std::int64_t v : e.values) sum += v;
    REQUIRE(groups.aggregate(1).exact_sum(g).to_int64() == sum);
    REQUIRE(groups.aggregate(2).extreme(g, &scratch).i == std::ranges::min(e.values));
    REQUIRE(groups.aggregate(3).extreme(g, &scratch).i == std::ranges::max(e.values));
  }
}

TEST_CASE("groups: sums are exact beyond the range of their columns") {
  Aggregated whole(nullable("g", meta::Type::integer), nullable("v", meta::Type::ubigint));
  for (int i = 0; i < 10; i++) whole.add({}, Value::of_uint(UINT64_MAX));
  const ExactSum sum = whole.merged({{}, kAllOfV}).aggregate(1).exact_sum(0);
  CHECK(sum.text(0) == "184467440737095516150");
  CHECK_FALSE(sum.to_int64());

  const std::uint8_t digits = GENERATE(as<std::uint8_t>(), 2, 10, 18, 19, 65);
  Aggregated decimals(nullable("g", meta::Type::integer), nullable("v", meta::Type::decimal, digits));
  std::string least, one, scratch;
  REQUIRE(decimal_from_text("-" + std::string(digits, '9'), digits, 0, &least) == Error::ok);
  REQUIRE(decimal_from_text("1", digits, 0, &one) == Error::ok);
  for (int i = 0; i < 1000; i++) decimals.add({}, Value::of_bytes(least));
  decimals.add({}, Value::of_bytes(one));
  const Groups groups = decimals.merged({{}, kAllOfV});
  CHECK(groups.aggregate(1).exact_sum(0).text(3) == "-" + std::string(digits - 1u, '9') + "8.999");
  CHECK(groups.aggregate(2).extreme(0, &scratch).bytes == least);
  CHECK(groups.aggregate(3).extreme(0, &scratch).bytes == one);
  CHECK(ExactSum::of_halves(UINT64_MAX, UINT64_MAX).divided(8, 2).text(2) == "-0.13");
}

TEST_CASE("groups: floating-point numbers keep their order across zero") {
  Aggregated rows(nullable("g", meta::Type::integer),
                  nullable("v", GENERATE(meta::Type::float32, meta::Type::float64)));
  for (const double v : {-0.5, 2.25, -8.0, 0.0}) rows.add({}, Value::of_double(v));
  const Groups groups = rows.merged({{}, kAllOfV});
  std::string scratch;
  CHECK(groups.aggregate(1).real_sum(0) == -6.25);
  CHECK(groups.aggregate(2).extreme(0, &scratch).d == -8);
  CHECK(groups.aggregate(3).extreme(0, &scratch).d == 2.25);
}

TEST_CASE("groups: texts follow their collation, and other spellings are reported") {
  Aggregated rows(collated("g"), collated("v"));
  for (const auto& [g, v] : {std::pair{"tea", "m"}, {"TEA", "M"}, {"Tea ", "a"}, {"milk", "Z"}})
    rows.add(Value::of_bytes(g), Value::of_bytes(v));
  const Groups by_g = rows.merged({{1}, {{Function::count_rows}}});
  REQUIRE(by_g.size() == 2);
  CHECK(by_g.key(0, 0).bytes == "TEA");
  CHECK(by_g.aggregate(0).count(0) == 3);
  CHECK(by_g.has_other_spellings());
  const Groups extremes = rows.merged({{}, {{Function::min, 2}, {Function::max, 2}}});
  std::string scratch;
  CHECK(extremes.aggregate(0).extreme(0, &scratch).bytes == "a");
  CHECK(extremes.aggregate(1).extreme(0, &scratch).bytes == "Z");
  CHECK_FALSE(extremes.has_other_spellings());
  rows.add({}, Value::of_bytes("A"));
  CHECK(rows.merged({{}, {{Function::min, 2}}}).has_other_spellings());
}

TEST_CASE("groups: no rows give one group without GROUP BY, and none with it") {
  const Aggregated rows(collated("g"), nullable("v", meta::Type::integer));
  CHECK(rows.merged({{1}, kAllOfV}).size() == 0);
  const Groups all = rows.merged({{}, kAllOfV});
  REQUIRE(all.size() == 1);
  CHECK(all.aggregate(0).count(0) == 0);
}

TEST_CASE("groups: bad requests and bad answers are refused") {
  const Aggregated rows(collated("g"), nullable("v", meta::Type::text));
  const auto error = [&](const Aggregation& a) { return Aggregation::parse(a.encoded(), rows.shape).error(); };
  CHECK(error({{3}, {}}) == Error::no_such_column);
  CHECK(error({{2}, {}}) == Error::bad_aggregate);
  CHECK(error({{}, {{Function::sum, 1}}}) == Error::bad_aggregate);
  CHECK(error({{}, {{Function::max, 2}}}) == Error::bad_aggregate);
  CHECK(error({{}, {{Function::count, 2}}}) == Error::ok);
  CHECK(error({{}, std::vector<Aggregate>(limits::kAggregatesMax + 1)}) == Error::bad_aggregate);
  CHECK(error({{}, {{static_cast<Function>(9), 0}}}) == Error::bad_message);
  CHECK(Aggregation::parse("\1", rows.shape).error() == Error::bad_message);
  CHECK_FALSE(Groups(rows.shape, {{1}, {{Function::count_rows}}}).merge(Bytes("\0\1\0a\1", 5)));
}
