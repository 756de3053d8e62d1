// Words that come too late, twice, or about something that is over.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;
using wire::Op;
using wire::TxnState;

namespace {

std::int32_t row_at(const World& w, NodeId n, std::int32_t after) {
  do after++;
  while (w.primary_of(after, true) != n);
  return after;
}

}  // namespace

TEST_CASE("a participant's answer to a transaction that is over is not taken for one to the next") {
  World w({1, 2});
  w.make_table();
  const std::int32_t a = row_at(w, 1, 0), b = row_at(w, 2, 0), c = row_at(w, 2, b);
  for (const std::int32_t k : {a, b, c}) REQUIRE(w.exec({{Op::insert, k, 10 * k}}).head.state == TxnState::committed);
  const std::uint64_t number = w.new_number();
  std::uint64_t session = kSession, next_number = number;
  SECTION("of the same client") { next_number = w.new_number(); }
  SECTION("of another client, with the same number") { session = kSession + 1; }
  w.hold(2, 1);
  const std::uint32_t lost = w.send({{Op::read_exclusive, a}, {Op::read_exclusive, b}}, wire::kBegin, number, 1);
  w.step(1, [](txn::Worker& x) { x.client_down(kClientLink); });
  w.step(1, [&](txn::Worker& x) { x.client_up(kClientLink, session, 0); });
  const std::uint32_t next = w.send({{Op::read_exclusive, a}, {Op::read_exclusive, c}}, wire::kBegin, next_number, 1);
  CHECK(w.replies.count(next) == 0);
  w.release(2, 1);
  CHECK(w.replies.count(lost) == 0);
  REQUIRE(w.replies.count(next) == 1);
  REQUIRE(w.replies[next].results.size() == 2);
  CHECK(w.value(w.replies[next].results[0].second) == 10 * a);
  CHECK(w.value(w.replies[next].results[1].second) == 10 * c);
}

TEST_CASE("a participant that says twice that it is done says it about one transaction") {
  World w({1, 2});
  w.make_table();
  const std::int32_t a = row_at(w, 1, 0), b = row_at(w, 2, 0);
  const std::uint64_t before = w.new_number();
  REQUIRE(w.exec({{Op::insert, a, 1}, {Op::insert, b, 1}}, wire::kBegin | wire::kCommit, before, 1).head.state ==
          TxnState::committed);
  txn::BranchMessage done{};
  done.coordinator = 1;  // the first place, which the next transaction has now
  done.session = kSession;
  done.number = before;
  done.slot = 1;
  w.hold(2, 1);
  const std::uint32_t r = w.send({{Op::update, a, 2}, {Op::update, b, 2}}, wire::kBegin | wire::kCommit, 0, 1);
  for (int i = 0; i < 20 && w.replies.count(r) == 0; i++) {
    w.inject(2, 1, wire::Type::branch_done, done);
    CHECK(w.replies.count(r) == 0);
    w.release_once(2, 1);
  }
  w.release(2, 1);
  REQUIRE(w.replies.count(r) == 1);
  CHECK(w.replies[r].head.state == TxnState::committed);
  CHECK(w.read(b) == 2);
}

TEST_CASE("a client is answered when its changes show everywhere, before the backups of participants know") {
  World w({1, 2}, {3, 4});
  for (const NodeId n : {NodeId{3}, NodeId{4}}) {
    w.join(n);
    w.must(meta::NodeInSync{n, w.catalog().node(n)->incarnation, 0});
  }
  w.must(meta::CreateGroups{{{3, 4}}});
  w.make_table();
  for (int i = 0; i < 60; i++) REQUIRE(w.exec({{Op::insert, i, 0}}).head.state == TxnState::committed);
  auto group = [&](int k) { return w.catalog().table(w.table_id)->distribution.groups[w.fragment_of(k)]; };
  int a = 0, b = 1;
  while (group(b) == group(a)) b++;
  const NodeId p = w.primary_of(a, true), q = w.primary_of(b, true);
  w.hold(peer_of(p), p);  // the decision is not known to be held
  w.hold(peer_of(p), q);
  const std::uint32_t r = w.send({{Op::update, a, 1}, {Op::update, b, 1}}, wire::kBegin | wire::kCommit, 0, p);
  REQUIRE(w.replies.count(r) == 0);
  w.release(peer_of(p), p);
  CHECK(w.replies.count(r) == 0);  // it does not show at q
  w.hold(peer_of(q), q);
  w.release(peer_of(p), q);
  REQUIRE(w.replies.count(r) == 1);
  CHECK(w.replies[r].head.state == TxnState::committed);
  CHECK(w.read(b) == 1);
  CHECK_FALSE(w.worker(p).quiet());  // should q be lost, its peer will ask
  SECTION("they come to know it") { w.release(peer_of(q), q); }
  SECTION("the confirmation is lost, and the fragment is never idle again") {
    w.hold(q, p);
    w.release(peer_of(q), q);
    w.drop_held(q, p);
    w.hold(peer_of(q), q);
    w.send({{Op::update, b, 2}});
    w.pass_time(200 * kMillisecond);
  }
  SECTION("they do not, and take over") {
    w.kill(q);
    w.must(meta::NodeDown{q, w.catalog().node(q)->incarnation, "killed", false});
    w.pass_time(500 * kMillisecond);
    REQUIRE(w.primary_of(b, true) == peer_of(q));
  }
  CHECK(w.read(b) == 1);
  CHECK(w.worker(p).quiet());
}

TEST_CASE("a durable answer whose epoch has become durable meanwhile is not held back") {
  World w({1, 2});
  w.make_table();
  const std::int32_t a = row_at(w, 1, 0);
  for (const NodeId n : {NodeId{1}, NodeId{2}}) w.step(n, [](txn::Worker& x) { x.set_epoch(5); });
  const auto flags = static_cast<std::uint8_t>(wire::kBegin | wire::kCommit | wire::kDurable);
  w.hold(2, 1);
  const std::uint32_t late = w.send({{Op::insert, a, 1}}, flags);
  w.must(meta::EpochDurable{5, 0});
  CHECK(w.replies.count(late) == 0);
  w.release(2, 1);
  REQUIRE(w.replies.count(late) == 1);
  CHECK(w.replies[late].head.state == TxnState::committed);
  // And one of a later epoch waits for it.
  for (const NodeId n : {NodeId{1}, NodeId{2}}) w.step(n, [](txn::Worker& x) { x.set_epoch(6); });
  const std::uint32_t r = w.send({{Op::update, a, 2}}, flags);
  CHECK(w.replies.count(r) == 0);
  w.must(meta::EpochDurable{6, 0});
  CHECK(w.replies.count(r) == 1);
}

TEST_CASE("a refused request leaves nothing of its session behind") {
  World w({1, 2});
  w.make_table();
  const NodeId p = w.primary_of(1, true);
  const std::uint64_t t = w.new_number();
  CHECK(w.exec({{Op::read_exclusive, 1}}, 0, t, p).head.error == Error::no_such_txn);  // it never began
  CHECK(w.worker(p).coordinator().requested() == 0);
  CHECK(w.exec({{Op::read_exclusive, 1}}, wire::kBegin, t, p).head.state == TxnState::open);
  CHECK(w.worker(p).coordinator().requested() == 1);
  CHECK(w.exec({}, wire::kAbort, t, p).head.state == TxnState::aborted);
  CHECK(w.worker(p).coordinator().requested() == 0);
}

TEST_CASE("one request reads rows of several nodes") {
  World w({1, 2});
  w.make_table();
  const std::int32_t a = row_at(w, 1, 0), b = row_at(w, 2, 0);
  w.exec({{Op::insert, a, 1}, {Op::insert, b, 2}});
  const Reply r = w.exec({{Op::read, a}, {Op::read, b}});
  REQUIRE(r.results.size() == 2);
  CHECK(w.value(r.results[1].second) == 2);
}

TEST_CASE("without a backup, a queue for one row drains without a pause") {
  World w({1}, {}, 1);
  w.make_table();
  w.exec({{Op::insert, 1, 0}});
  w.pass_time(10 * kMillisecond);
  const std::uint64_t holder = w.new_number();
  w.exec({{Op::update, 1, 1}}, wire::kBegin, holder);
  for (int i = 2; i <= 50; i++) w.send({{Op::update, 1, i}});
  w.exec({}, wire::kCommit, holder);
  for (int i = 0; i < 50 && w.worker(1).wake() <= w.now(); i++) w.step(1, [](txn::Worker& x) { x.on_time(); });
  CHECK(w.read(1) == 50);
}

TEST_CASE("a transaction that is aborted while it waits does not get the lock") {
  World w({1, 2});
  w.make_table();
  w.exec({{Op::insert, 1, 0}});
  const std::uint64_t holder = w.new_number(), waiter = w.new_number();
  w.exec({{Op::update, 1, 1}}, wire::kBegin, holder);
  w.send({{Op::update, 1, 2}}, wire::kBegin, waiter);
  CHECK(w.exec({}, wire::kAbort, waiter).head.state == TxnState::aborted);
  w.exec({}, wire::kCommit, holder);
  CHECK(w.exec({{Op::update, 1, 3}}).head.state == TxnState::committed);
}

TEST_CASE("a transaction that has promised to be brief loses its locks when its client hangs") {
  World w({1, 2});
  w.make_table();
  w.exec({{wire::Op::insert, 1, 1}, {wire::Op::insert, 2, 2}});
  w.exec({{wire::Op::read_shared, 1}}, wire::kBegin | wire::kBrief);
  w.exec({{wire::Op::read_shared, 2}}, wire::kBegin);
  w.pass_time(6 * kSecond);
  const std::uint32_t freed = w.send({{wire::Op::update, 1, 5}}), held = w.send({{wire::Op::update, 2, 5}});
  CHECK(w.replies.contains(freed));
  CHECK_FALSE(w.replies.contains(held));
}

TEST_CASE("transactions that a client gives the same numbers leave no lock and no open decision behind") {
  World w({1, 2});
  w.make_table();
  Prng prng(GENERATE(range<std::uint64_t>(1, 30)));
  constexpr std::int32_t kRows = 12;
  for (std::uint64_t number = 1; number < 40; number++) {
    w.hold(1, 2);
    w.hold(2, 1);
    for (int twin = 0; twin < 4; twin++) {
      std::vector<World::Ask> asks;
      for (int i = 0; i < 3; i++) asks.push_back({wire::Op::write, static_cast<std::int32_t>(prng.below(kRows)), 1});
      w.send(asks, wire::kBegin | wire::kCommit, number);
      if (prng.chance(0.5)) prng.chance(0.5) ? w.release_once(1, 2) : w.release_once(2, 1);
    }
    w.release(1, 2);
    w.release(2, 1);
    for (int i = 0; i < 30; i++) w.pass_time(100 * kMillisecond);
  }
  for (const NodeId n : {NodeId{1}, NodeId{2}}) {
    CHECK(w.worker(n).quiet());
    CHECK(w.worker(n).coordinator().decided_upto(UINT64_MAX));
  }
}
