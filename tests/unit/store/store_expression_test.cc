#include <catch2/catch.hpp>

#include "base/prng.h"
#include "store/computed_patch.h"
#include "store/filter.h"
#include "store/groups.h"
#include "store/like.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;

namespace {

struct Prices {
  Prices() {
    meta::Table t;
    t.columns = {testing::column("id", meta::Type::integer), testing::column("n", meta::Type::bigint, true),
                 testing::column("price", meta::Type::decimal, false, 0, 5, 2)};
    t.primary_key = {0};
    shape = testing::shape_of(t);
  }
  std::string row(Value n, std::int64_t price) const {
    Writer image;
    REQUIRE(shape.encode({{Value::of_int(1), n, Value::of_int(price)}}, image) == Error::ok);
    return std::string(image.view());
  }
  RowShape shape;
  const std::string product = expression::apply(Operator::multiply, {expression::column(1), expression::column(2)});
};

}  // namespace

TEST_CASE_METHOD(Prices, "expression: an overflow passes a filter and its negation, and a null passes neither") {
  FilterWriter writer;
  const auto filter = Filter::parse(writer.expression(product).view(), shape);
  const auto negated = Filter::parse(writer.op_not().view(), shape);
  const auto passes = [&](Value n) { return std::pair(filter->matches(row(n, -3)), negated->matches(row(n, -3))); };
  CHECK(passes(Value::of_int(2)) == std::pair(true, false));
  CHECK(passes(Value::of_int(0)) == std::pair(false, true));
  CHECK(passes(Value::null()) == std::pair(false, false));
  CHECK(passes(Value::of_int(INT64_MAX)) == std::pair(true, true));
  CHECK(filter->tests(shape, 2));
  CHECK_FALSE(filter->tests(shape, 0));
}

TEST_CASE_METHOD(Prices, "expression: many rows at once give what each gives alone") {
  Prng random(7);
  const auto number = [&] {
    constexpr std::int64_t kNumbers[] = {0, 1, -1, 2, 999, -999, 86'400'000'000, INT64_MAX, INT64_MIN};
    return kNumbers[random.below(std::size(kNumbers))];
  };
  const auto draw = [&](const auto& self, int depth) -> std::string {
    const auto op = static_cast<Operator>(
        random.between(std::to_underlying(Operator::is_null), std::to_underlying(Operator::choose)));
    if (depth == 0 && random.chance(0.7)) return expression::column(static_cast<std::uint16_t>(random.below(3)));
    if (depth == 0) return random.chance(0.9) ? expression::constant(number()) : expression::apply(Operator::null);
    if (op >= Operator::year && op <= Operator::midnight) return expression::apply(op, {expression::column(2)});
    std::string operands = self(self, depth - 1);
    if (op >= Operator::add) operands += self(self, depth - 1);
    if (op == Operator::choose) operands += self(self, depth - 1);
    return expression::apply(op, {operands});
  };
  std::vector<std::string> rows(300);
  for (std::string& image : rows)
    image = row(random.chance(0.2) ? Value::null() : Value::of_int(number()), number() % 1000);
  for (int round = 0; round < 300; round++) {
    FilterWriter writer;
    writer.expression(draw(draw, round % 4)).compare(2, Compare::lt, Value::of_int(1)).op_or();
    if (round % 3 == 0) writer.op_not();
    writer.expression(draw(draw, 1)).op_and();
    const auto filter = Filter::parse(writer.view(), shape);
    REQUIRE(filter);
    std::vector<Bytes> selected(rows.begin(), rows.end()), expected;
    std::ranges::copy_if(selected, std::back_inserter(expected), [&](Bytes image) { return filter->matches(image); });
    selected.resize(filter->select(selected));
    REQUIRE(selected == expected);
  }
}

TEST_CASE_METHOD(Prices, "expression: groups sum it, and say when it is undecided") {
  Aggregation asked;
  asked.add({Function::sum, asked.column_for(product)});
  const auto parsed = Aggregation::parse(asked.encoded(), shape);
  REQUIRE(parsed);
  Groups groups(shape, *parsed);
  groups.add(std::vector<Bytes>{row(Value::of_int(2), -3), row(Value::null(), 9), row(Value::of_int(1), 999)});
  CHECK(groups.aggregate(0).exact_sum(0).text(2) == "993.00");
  CHECK_FALSE(groups.is_undecided());
  groups.add(std::vector<Bytes>{row(Value::of_int(INT64_MAX), 1)});
  CHECK(groups.is_undecided());
}

TEST_CASE_METHOD(Prices, "expression: a patch computes from the old row, and refuses what does not fit") {
  Writer patch, image;
  add_computed_entry(2, product, patch);
  shape.encode_patch(1, Value::of_int(0), patch);
  CHECK(shape.apply_update(row(Value::of_int(500), 2), patch.view(), image) == Error::value_out_of_range);
  CHECK(shape.apply_update(row(Value::null(), 2), patch.view(), image) == Error::value_out_of_range);
  REQUIRE(shape.apply_update(row(Value::of_int(-499), 2), patch.view(), image) == Error::ok);
  CHECK(image.view() == row(Value::of_int(0), -998));
}

TEST_CASE_METHOD(Prices, "expression: malformed encodings are refused") {
  for (const std::string& encoded : {std::string(), product + product, product.substr(3), product.substr(0, 2),
                                     expression::column(3), expression::of_text(Operator::like, 1, "%")})
    CHECK_FALSE(Expression::parse(encoded, shape));
}

TEST_CASE("like: characters follow the collation, and the work has a bound") {
  const Collator* general = &Collator::of(meta::Collation::utf8mb4_general_ci);
  CHECK(is_like("xaÄb", "%a_B", general) == true);
  CHECK(is_like("xÄb", "%ab", general) == true);
  CHECK(is_like("Ä", "_", nullptr) == false);
  CHECK(is_like("a ", "a", general) == false);
  CHECK(is_like("ab", "a\\%", general) == false);
  CHECK(is_like("a%", "%\\%%", general) == true);
  CHECK_FALSE(is_like(std::string(9000, 'a'), "%" + std::string(900, 'a') + "b", general).has_value());
}
