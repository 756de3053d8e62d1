// Double writes at a node that has not heard of a change of primaries (txn::kBranchNeedsView).
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;

TEST_CASE("a new fragment takes no remove while it would still take copies from a former primary") {
  World w({1, 2}, {3, 4});
  w.make_table();
  for (const NodeId n : {NodeId{3}, NodeId{4}}) {
    w.join(n);
    w.must(meta::NodeInSync{n, w.catalog().node(n)->incarnation, 0});
  }
  w.must(meta::CreateGroups{{{3, 4}}});
  w.must(meta::StartReorg{{"t"}, false, {}, 0, 0, {}});
  const auto new_primary_of = [&](int k) {
    const meta::Distribution& d = w.catalog().table(w.table_id)->distribution;
    return w.catalog().primary({w.table_id, d.next[meta::bucket_of(w.shape.hash(w.key(k)))]});
  };
  int key = 0;
  while (key < 1000 && (w.primary_of(key, true) != 1 || new_primary_of(key) < 3)) key++;
  REQUIRE(key < 1000);  // it moves from node 1 to the new group
  REQUIRE(w.exec({{wire::Op::insert, key, 0}}).head.state == wire::TxnState::committed);
  for (const meta::Phase p : {meta::Phase::doubling, meta::Phase::copying}) w.must(meta::AdvanceReorg{1, p, 0});

  w.kill(1);
  REQUIRE(w.run(meta::NodeDown{1, w.catalog().node(1)->incarnation, "lost"}).changed);
  w.tell(2);
  w.pass_time(50 * kMillisecond);
  const std::uint32_t request = w.send({{wire::Op::remove, key}}, wire::kBegin | wire::kCommit);
  w.pass_time(50 * kMillisecond);
  CHECK_FALSE(w.replies.contains(request));
  w.spread();
  w.pass_time(50 * kMillisecond);
  CHECK(w.replies.at(request).head.state == wire::TxnState::committed);
}
