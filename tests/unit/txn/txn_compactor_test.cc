// Workers compact their memory by themselves, beside open transactions.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;

TEST_CASE("primary and backup free the pages of deleted rows, also those that a transaction had locked") {
  constexpr std::int32_t kRows = 40000;
  World w({1, 2});
  w.make_table();
  const auto each = [&](wire::Op op, int first, int step, std::uint8_t flags, std::uint64_t number = 0) {
    std::vector<World::Ask> asks;
    for (std::int32_t a = first; asks.size() < kRows / 10; a += step)
      asks.push_back({op, a, op == wire::Op::update ? -a : a});
    const std::uint32_t request = w.send(asks, flags, number);
    for (int i = 0; i < 100 && !w.replies.contains(request); i++) w.pass_time(10 * kMillisecond);
    REQUIRE(w.replies.at(request).head.error == Error::ok);
  };
  const auto used = [&] {
    return std::max(w.worker(1).replicas().memory_used(), w.worker(2).replicas().memory_used());
  };
  for (int i = 0; i < 10; i++) each(wire::Op::insert, i * (kRows / 10), 1, wire::kBegin | wire::kCommit);
  const std::uint64_t full = used(), number = w.new_number();
  const NodeId coordinator = w.primary_of(0, true);
  each(wire::Op::update, 0, 10, wire::kBegin, number);
  for (int i = 1; i < 10; i++) each(wire::Op::remove, i, 10, wire::kBegin | wire::kCommit);
  w.watch_step = [](std::uint64_t work) { REQUIRE(work < limits::kStepWorkMax); };
  w.pass_time(3 * kSecond);
  CHECK(used() > full / 2);
  w.send({}, wire::kCommit, number, coordinator);
  w.pass_time(5 * kSecond);
  CHECK(used() < full / 4);
  for (std::int32_t a = 10; a < kRows; a += 970) CHECK(w.read(a) == -a);
  check_equal(w, {1, 2});
}

TEST_CASE("compaction waits for the end of a wave of deletions") {
  constexpr std::int32_t kRows = 40000, kRounds = 10;
  World w({1, 2});
  w.make_table();
  const auto every_tenth = [&](wire::Op op, std::int32_t first) {
    std::vector<World::Ask> asks;
    for (std::int32_t a = first; a < kRows; a += kRounds) asks.push_back({op, a, a});
    const std::uint32_t request = w.send(asks, wire::kBegin | wire::kCommit);
    for (int i = 0; i < 100 && !w.replies.contains(request); i++) w.pass_time(10 * kMillisecond);
    REQUIRE(w.replies.at(request).head.error == Error::ok);
  };
  const auto used = [&] { return w.worker(1).replicas().memory_used(); };
  // In the order of the keys, so that each round of deletions takes rows from all pages.
  for (std::int32_t first = 0; first < kRows; first += kRows / kRounds) {
    std::vector<World::Ask> asks;
    for (std::int32_t a = first; a < first + kRows / kRounds; a++) asks.push_back({wire::Op::insert, a, a});
    w.send(asks, wire::kBegin | wire::kCommit);
    w.pass_time(100 * kMillisecond);
  }
  const std::uint64_t full = used();
  for (std::int32_t round = 1; round < kRounds; round++) {
    every_tenth(wire::Op::remove, round);
    w.pass_time(100 * kMillisecond);
  }
  CHECK(used() > full / 2);
  w.pass_time(5 * kSecond);
  CHECK(used() < full / 4);
}
