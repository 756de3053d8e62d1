// Filling a joining replica (lib/txn/replication/fill_sender.h).
#include <catch2/catch.hpp>

#include "base/work.h"
#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;
using wire::Op;
using wire::TxnState;

TEST_CASE("a write that is acknowledged in the step in which a filling begins reaches the joining replica") {
  World w({1, 2, 3}, {}, 3);
  w.make_table();
  for (int i = 0; i < 40; i++) REQUIRE(w.exec({{Op::insert, i, i}}).head.state == TxnState::committed);
  const NodeId primary = w.primary_of(7, true);
  const NodeId backup = primary == 1 ? 2 : 1;
  const auto joins = static_cast<NodeId>(6 - primary - backup);
  lose(w, joins);
  REQUIRE(w.primary_of(7, true) == primary);
  w.hold(backup, primary);
  const std::uint32_t request = w.send({{Op::update, 7, 700}});  // the backup's acknowledgement is on its way
  REQUIRE(w.replies.count(request) == 0);
  w.hold(joins, primary);
  w.join(joins);
  w.pass_time(50 * kMillisecond);  // it asks for rows
  w.release_together({joins, backup}, primary);
  CHECK(w.replies.count(request) == 1);
  w.pass_time(kSecond);
  let_in(w, joins);
  CHECK(w.read(7) == 700);
  check_equal(w, {1, 2, 3});
}

TEST_CASE("a repeated request for rows whose answers come together leaves no outdated row") {
  World w({1, 2});
  w.make_table();
  for (int i = 0; i < 2000; i++) REQUIRE(w.exec({{Op::insert, i, i}}).head.state == TxnState::committed);
  lose(w, 2);
  w.hold(1, 2);
  w.join(2);
  w.pass_time(50 * kMillisecond);
  w.hold(2, 1);
  w.release_once(1, 2);
  REQUIRE(w.worker(2).counters().fetched_rows > 0);
  w.break_link(1, 2);  // from now on its requests say what it has
  w.hold(1, 2);
  w.pass_time(50 * kMillisecond);  // it has asked again, and the answer is on its way
  for (const int i : {5000, 5001, 5002, 5003}) REQUIRE(w.exec({{Op::insert, i, i}}).head.state == TxnState::committed);
  w.hold(2, 1);
  w.pass_time(250 * kMillisecond);  // it repeats the request, still without those rows
  REQUIRE(w.exec({{Op::remove, 5000}}).head.state == TxnState::committed);
  w.release(2, 1);  // before node 2 hears that the removal is committed
  w.release(1, 2);
  w.pass_time(kSecond);
  let_in(w, 2);
  check_equal(w, {1, 2});
}

TEST_CASE("a filling that was broken off goes on with what differs, and outdated rows go") {
  World w({1, 2});
  w.make_table();
  for (int i = 0; i < 2000; i++) REQUIRE(w.exec({{Op::insert, i, i}}).head.state == TxnState::committed);
  lose(w, 2);
  w.hold(1, 2);
  w.join(2);
  w.pass_time(50 * kMillisecond);
  w.hold(2, 1);
  w.release_once(1, 2);  // the first batches; nobody waits for node 2 yet
  REQUIRE(w.worker(2).counters().fetched_rows > 0);
  REQUIRE_FALSE(w.worker(2).filled());
  w.break_link(1, 2);
  for (int i = 0; i < 2000; i += 10) {
    REQUIRE(w.exec({{Op::remove, i}}).head.state == TxnState::committed);
    REQUIRE(w.exec({{Op::update, i + 1, -i - 1}}).head.state == TxnState::committed);
  }
  REQUIRE(w.exec({{Op::insert, 5000, 5}}).head.state == TxnState::committed);
  w.pass_time(kSecond);
  let_in(w, 2);
  CHECK(w.read(5000) == 5);
  CHECK(w.read(10) == -1);
  CHECK(w.read(11) == -11);
  CHECK(w.read(12) == 12);
  check_equal(w, {1, 2});
}

TEST_CASE("no step of a filling walks the whole fragment") {
  World w({1, 2});
  w.make_table();
  constexpr int kRows = 60000;
  for (int i = 0; i < kRows; i += 100) {
    std::vector<World::Ask> asks;
    for (int k = i; k < i + 100; k++) asks.push_back({Op::insert, k, k});
    REQUIRE(w.exec(asks).head.state == TxnState::committed);
  }
  lose(w, 2);
  w.join(2);
  std::uint64_t most = 0;
  w.watch_step = [&](std::uint64_t work) { most = std::max(most, work); };
  w.pass_time(kSecond);
  let_in(w, 2);
  check_equal(w, {1, 2});
  w.break_link(1, 2);  // both have all rows: nothing but a look at them
  CHECK(most > 1000);
  CHECK(most < limits::kStepWorkMax);
}
