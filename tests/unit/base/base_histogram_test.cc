#include <catch2/catch.hpp>

#include "base/histogram.h"

using namespace ndb;

TEST_CASE("times fall into buckets that double") {
  Histogram h;
  const std::pair<Time, std::size_t> cases[] = {{0, 0},
                                                {-5, 0},
                                                {999, 0},
                                                {1 * kMicrosecond, 1},
                                                {2 * kMicrosecond - 1, 1},
                                                {2 * kMicrosecond, 2},
                                                {1 * kMillisecond, 10},
                                                {1024 * kMicrosecond, 11},
                                                {kSecond * 4, 22},
                                                {kSecond * 5, 23},
                                                {kSecond * 86400, 23}};
  for (const auto& [took, bucket] : cases) {
    Histogram one;
    one.add(took);
    INFO(took);
    CHECK(one.counts[bucket] == 1);
    CHECK(one.total() == 1);
    if (bucket + 1 < Histogram::kBuckets) CHECK(took < Histogram::end_of(bucket));
    if (bucket > 0) CHECK(took >= Histogram::end_of(bucket - 1));
    h += one;
  }
  CHECK(h.total() == std::size(cases));
}

TEST_CASE("a share of all is found in its bucket") {
  Histogram h;
  CHECK(h.enough_for(0.99) == 0);
  for (int i = 0; i < 990; i++) h.add(3 * kMicrosecond);
  for (int i = 0; i < 10; i++) h.add(3 * kMillisecond);
  CHECK(h.enough_for(0.5) > 2 * kMicrosecond);
  CHECK(h.enough_for(0.5) < 4 * kMicrosecond);
  CHECK(h.enough_for(0.99) <= 4 * kMicrosecond);
  CHECK(h.enough_for(0.995) > 2048 * kMicrosecond);
  CHECK(h.enough_for(1) <= 4096 * kMicrosecond);
  CHECK(h.sum_ns == 990u * 3000 + 10u * 3000000);
}

TEST_CASE("what was added since an earlier state") {
  Histogram h;
  h.add(kSecond);
  const Histogram before = h;
  CHECK(h.since(before) == Histogram{});
  h.add(kMillisecond);
  Histogram only;
  only.add(kMillisecond);
  CHECK(h.since(before) == only);
}
