#include <catch2/catch.hpp>

#include "mgmt/busiest_series.h"

using namespace ndb;

TEST_CASE("busiest series: 20,000 tables share a few series, and a busy one that comes last gets its own") {
  mgmt::BusiestSeries series(5);
  for (int table = 0; table < 20'000; table++) series.add({std::to_string(table), ""}, {.reads = 10});
  CHECK(series.all().size() == 6);
  CHECK(series.all().at({}).total.reads == 10UL * (20'000 - 5));

  series.add({"busy", ""}, {.writes = 1000});
  CHECK(series.all().size() == 6);
  CHECK(series.all().at({"busy", ""}).total.writes == 1000);

  for (int second = 0; second < 4; second++) series.age();
  series.add({"modest", ""}, {.reads = 10});
  CHECK(series.all().contains({"modest", ""}));
  CHECK(series.all().contains({"busy", ""}));
}
