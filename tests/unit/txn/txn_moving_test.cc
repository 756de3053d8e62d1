// Transactions beside a reorganisation.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;
using meta::Phase;
using wire::Op;
using wire::TxnState;

namespace {

// Returns the job.
std::uint64_t start_growing(World& w) {
  for (const NodeId n : {NodeId{3}, NodeId{4}}) {
    w.join(n);
    w.must(meta::NodeInSync{n, w.catalog().node(n)->incarnation, 0});
  }
  w.must(meta::CreateGroups{{{3, 4}}});
  return w.must(meta::StartReorg{{"t"}, false, {}, 0, 0, {}}).ids.at(0);
}

// In the phase `copying`, before any row is copied.
struct CopyingWorld : World {
  std::uint64_t job = 0;
  int moving = 0;     // a key
  FragmentId second;  // its new fragment
  NodeId old_primary, new_primary;

  CopyingWorld() : World({1, 2}, {3, 4}) {
    make_table();
    for (int i = 0; i < 60; i++) REQUIRE(exec({{Op::insert, i, 0}}).head.state == TxnState::committed);
    job = start_growing(*this);
    for (const Phase p : {Phase::doubling, Phase::copying}) must(meta::AdvanceReorg{job, p, 0});
    while (!distribution().moves(bucket(moving))) moving++;
    second = distribution().next[bucket(moving)];
    old_primary = primary_of(moving, true);
    new_primary = catalog().primary(distribution().groups[second], second);
  }
  const meta::Distribution& distribution() { return catalog().table(table_id)->distribution; }
  std::uint16_t bucket(int k) { return meta::bucket_of(shape.hash(key(k))); }
};

}  // namespace

TEST_CASE("a client waits for a row's second place as soon as that is compared, not before") {
  CopyingWorld w;
  const int k = w.moving;
  const NodeId p = w.old_primary, q = w.new_primary, backup = p == 1 ? 2 : 1;
  int other = 0;
  while (w.primary_of(other, true) != p || w.distribution().moves(w.bucket(other))) other++;

  const std::uint64_t t = w.new_number();
  bool waits = false;
  std::vector<World::Ask> last;  // with the commit
  std::uint8_t flags = wire::kCommit;
  SECTION("copying") {
    last = {{Op::update, k, 1}};
    flags |= wire::kBegin;
  }
  SECTION("writes while copying, commits after the switch") {
    REQUIRE(w.exec({{Op::update, k, 1}}, wire::kBegin, t, p).head.state == TxnState::open);
    for (const Phase next : {Phase::deciding, Phase::switched}) w.must(meta::AdvanceReorg{w.job, next, 0});
    waits = true;
  }
  SECTION("begun while copying, writes while comparing") {
    REQUIRE(w.exec({{Op::update, other, 1}}, wire::kBegin, t, p).head.state == TxnState::open);
    w.must(meta::AdvanceReorg{w.job, Phase::deciding, 0});
    REQUIRE(w.exec({{Op::update, k, 1}}, 0, t, p).head.state == TxnState::open);
    waits = true;
  }
  w.hold(backup, p);  // the decision is not known to be held yet
  w.hold(backup, q);  // and q will not hear of it
  const std::uint32_t r = w.send(last, flags, t, p);
  REQUIRE(w.replies.count(r) == 0);
  w.release(backup, p);
  CHECK(w.replies.count(r) == (waits ? 0 : 1));
  if (w.distribution().phase < Phase::switched) CHECK(w.read(k) == 1);
  CHECK_FALSE(w.worker(p).quiet());
  w.release(backup, q);
  REQUIRE(w.replies.count(r) == 1);
  CHECK(w.replies[r].head.state == TxnState::committed);
  CHECK(w.worker(p).quiet());
  for (const Phase next : {Phase::deciding, Phase::switched}) {
    if (w.distribution().phase < next) w.must(meta::AdvanceReorg{w.job, next, 0});
  }
  CHECK(w.primary_of(k, false) == q);
  CHECK(w.read(k) == 1);
}

TEST_CASE("a remove does not overtake a copy of its row whose sender has given up the lock") {
  CopyingWorld w;
  const NodeId q = w.new_primary, backup = q == 3 ? 4 : 3;
  const FragmentRef to{w.table_id, w.second};
  const std::string image = w.image(w.moving, 0);
  Writer batch;
  batch.put(store::Change{store::ChangeKind::put, 0, 0, static_cast<std::uint32_t>(image.size()),
                          w.shape.hash(w.key(w.moving))});
  batch.raw(image);
  w.hold(backup, q);
  w.step(q, [&](txn::Worker& x) { REQUIRE(x.moves().put(to, batch.view(), 1) == Error::ok); });
  const Error first = w.exec({{Op::remove, w.moving}}).head.error;
  w.release(backup, q);
  if (is_temporary(first)) CHECK(w.exec({{Op::remove, w.moving}}).head.state == TxnState::committed);
  w.pass_time(50 * kMillisecond);
  for (const NodeId n : {q, backup}) CHECK(w.worker(n).replica(to)->rows.rows() == 0);
}

TEST_CASE("a reader's open transactions are limited, and hold up no job") {
  World w({1, 2}, {3, 4});
  w.make_table();
  w.step(1, [&](txn::Worker& x) {
    x.client_down(kClientLink);
    x.client_up(kClientLink, kSession, 0,
                std::make_shared<env::Identity>(env::Identity{"r", "", env::Role::reader, 0, {}}));
  });
  const std::uint64_t first = w.new_number() + 1;
  int open = 0;
  while (open < 2000 && w.exec({}, wire::kBegin, 0, 1).head.state == TxnState::open) open++;
  CHECK(open == 1024);
  w.pass_time(6 * kSecond);
  CHECK_FALSE(w.worker(1).quiet());
  start_growing(w);
  w.pass_time(kSecond);
  CHECK(w.worker(1).oldest_open() >= w.catalog().view);
  w.exec({}, wire::kAbort, first, 1);
  CHECK(w.exec({}, wire::kBegin, 0, 1).head.state == TxnState::open);
}
