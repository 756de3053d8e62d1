// The C++ API of aggregates.
#include <catch2/catch.hpp>

#include "client/reads/aggregate.h"
#include "client/reads/index_range.h"
#include "client/reads/range_of_filter.h"
#include "fake_cluster.h"
#include "store/decimal.h"

using namespace ndb;
using client::Function;
using store::Compare;
using store::Value;

namespace {

// 90 sales: the shop is id % 3, the price id / 100. They are indexed by shop and price.
struct Sales {
  static constexpr std::uint16_t kShop = 1, kPrice = 2;
  Sales() {
    meta::Table t;
    t.name = "sales";
    t.columns = {{.name = "id", .nullable = false},
                 {.name = "shop"},
                 {.name = "price", .type = meta::Type::decimal, .precision = 9, .scale = 2}};
    t.primary_key = {0};
    t.ordered.emplace_back().parts = {{kShop}, {kPrice}};
    fake.add_table(t);
    cluster = *client::Cluster::connect(fake.options(), fake.host());
    table = *cluster->table("sales");
    client::Transaction x = cluster->begin();
    for (int id = 10; id < 100; id++) {
      std::string price;
      REQUIRE(store::decimal_from_text("0." + std::to_string(id), 9, 2, &price) == Error::ok);
      REQUIRE(!x.insert(table, {{Value::of_int(id), Value::of_int(id % 3), Value::of_bytes(price)}}));
    }
    REQUIRE(!x.commit());
  }
  tests::FakeCluster fake;
  std::shared_ptr<client::Cluster> cluster;
  client::Table table;
};

}  // namespace

TEST_CASE("aggregate: a range and a filter give groups whose values print as in SQL") {
  Sales s;
  store::FilterWriter shop;
  shop.compare(Sales::kShop, Compare::eq, Value::of_int(1));
  client::AggregateOptions o{.group_by = {Sales::kShop}, .filter = std::string(shop.view())};
  o.range = client::range_of_filter(s.table, o.filter);
  for (const Function f : {Function::count, Function::sum, Function::avg, Function::min, Function::max})
    o.aggregates.push_back({f, Sales::kPrice});
  const auto groups = client::aggregate(*s.cluster, s.table, o);
  REQUIRE(groups);
  REQUIRE(groups->size() == 1);
  CHECK(groups->key(0, 0).i == 1);
  std::string all;
  for (std::size_t n = 0; n < o.aggregates.size(); n++) all += groups->text(0, n).value_or("NULL") + " ";
  CHECK(all == "30 16.05 0.535000 0.10 0.97 ");
  CHECK(s.fake.range_rows == 30);
}

TEST_CASE("aggregate: it fails for a bad request and for too many groups") {
  Sales s;
  const auto error = [&](const client::AggregateOptions& o) {
    return client::aggregate(*s.cluster, s.table, o).error();
  };
  CHECK(error({.group_by = {7}}) == Error::no_such_column);
  CHECK(error({.group_by = {0}, .bytes_max = 1000}) == Error::too_many_groups);
}

TEST_CASE("range_of_filter: only comparisons that all rows pass bound the range") {
  Sales s;
  const auto range = [&](const store::FilterWriter& w) { return client::range_of_filter(s.table, w.view()); };
  const Value one = Value::of_int(1), two = Value::of_int(2);
  CHECK_FALSE(range({}));
  CHECK_FALSE(range(store::FilterWriter().compare(Sales::kShop, Compare::eq, one).op_not()));
  CHECK_FALSE(range(store::FilterWriter().compare(Sales::kShop, Compare::eq, one).is_null(Sales::kPrice).op_or()));
  CHECK_FALSE(range(store::FilterWriter().compare(Sales::kPrice, Compare::lt, one)));
  store::FilterWriter w;
  w.is_null(0).is_null(Sales::kShop).op_or().compare(Sales::kShop, Compare::eq, one).op_and();
  const auto found = range(w.compare(Sales::kPrice, Compare::lt, two).op_and());
  client::RangeOptions expected;
  REQUIRE(set_range(*s.table.orders()[0], {&one, 1}, {}, client::IndexBound{two}, &expected) == Error::ok);
  REQUIRE(found);
  CHECK(found->first == expected.first);
  CHECK(found->last == expected.last);
}
