// What a client may be told while another node takes over a fragment.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;
using wire::Op;
using wire::TxnState;

// Node n returns and leads again. The record on its way to it is lost; the old primary drops its own copy, as it must.
// The third replica still holds the record and takes over when the two others are killed.
TEST_CASE("a client that asks for an outcome hears 'committed' only when readers see all changes") {
  World w({1, 2}, {}, 1);
  w.make_table();
  int b = 1;
  while (w.primary_of(b, true) == w.primary_of(0, true)) b++;
  const NodeId anchor = w.primary_of(0, true), other = w.primary_of(b, true);
  const std::uint64_t t = w.new_number();
  const auto said_committed = [&] {
    Writer q;
    q.u32(1);
    q.put(TxnId{kSession, t});
    q.u32(w.table_id);
    q.u16(w.fragment_of(0));
    q.u64(w.shape.hash(w.key(0)));
    q.u8(0);
    q.u64(0);
    q.u32(0);
    wire::Message m;
    m.type = static_cast<std::uint16_t>(wire::Type::outcome);
    m.body = q.view();
    w.step(anchor, [&](txn::Worker& worker) { worker.on_message(m, kClientLink, 0); });
    w.pump();
    return w.others.back().second.at(4) == 1;
  };
  w.hold(anchor, other);
  w.send({{Op::insert, 0, 7}, {Op::insert, b, 7}}, wire::kBegin | wire::kCommit, t);
  for (int i = 0; i < 3 && w.read(0) != 7; i++) w.release_once(anchor, other);
  REQUIRE((w.read(0) == 7 && w.read(b) == -1));
  CHECK_FALSE(said_committed());
  w.release(anchor, other);
  CHECK((said_committed() && w.read(b) == 7));
}

TEST_CASE("a record that a new primary never had is not said to be aborted while another replica holds it") {
  World w({1, 2, 3}, {}, 3);
  w.make_table();
  for (int i = 0; i < 200; i++) REQUIRE(w.exec({{Op::insert, i, 0}}).head.state == TxnState::committed);
  auto down = [&](const std::vector<NodeId>& nodes) {
    for (const NodeId n : nodes) w.kill(n);
    for (const NodeId n : nodes) w.must(meta::NodeDown{n, w.catalog().node(n)->incarnation, "killed", false});
  };
  const int a = 0;
  const NodeId n = w.primary_of(a, true);
  std::map<int, NodeId> led;
  for (int i = 0; i < 200; i++) led[i] = w.primary_of(i, true);
  down({n});
  const NodeId p = w.primary_of(a, true), third = static_cast<NodeId>(6 - n - p);
  int b = 1;  // led by the third node all the time
  while (b < 199 && (led[b] != third || w.primary_of(b, true) != third)) b++;
  REQUIRE(w.primary_of(b, true) == third);
  w.join(n);
  w.pass_time(500 * kMillisecond);
  REQUIRE(w.worker(n).filled());

  std::uint32_t r = 0;
  bool both = false;
  SECTION("one request") {
    w.hold(p, n);
    r = w.send({{Op::update, a, 7}});
  }
  SECTION("an interactive transaction") {
    const std::uint64_t t = w.new_number();
    REQUIRE(w.exec({{Op::update, a, 7}}, wire::kBegin, t).head.state == TxnState::open);
    w.hold(p, n);
    r = w.send({}, wire::kCommit, t, p);
  }
  SECTION("a decision about two fragments") {
    const std::uint64_t t = w.new_number();
    REQUIRE(w.exec({{Op::update, a, 7}, {Op::update, b, 7}}, wire::kBegin, t).head.state == TxnState::open);
    w.hold(p, n);
    r = w.send({}, wire::kCommit, t, p);
    both = true;
  }
  REQUIRE(w.replies.count(r) == 0);
  w.hold(n, third);
  w.must(meta::NodeInSync{n, w.catalog().node(n)->incarnation, w.catalog().group(0)->content_view()});
  REQUIRE(w.primary_of(a, true) == n);
  w.release(p, n);
  REQUIRE(w.replies.count(r) == 1);
  CHECK(w.replies[r].head.state == TxnState::unknown);  // the client asks who leads next

  w.drop_held(n, third);
  down({n, p});
  w.pass_time(kSecond);
  REQUIRE(w.primary_of(a, true) == third);
  CHECK(w.read(a) == 7);
  CHECK(w.read(b) == (both ? 7 : 0));
}

TEST_CASE("replicas agree after two primaries have given one number to different records") {
  World w({1, 2, 3}, {}, 3);
  w.must(meta::RaiseLevel{meta::kNewestLevel});
  w.make_table();
  const auto down = [&](NodeId n) {
    w.kill(n);
    w.must(meta::NodeDown{n, w.catalog().node(n)->incarnation, "killed", false});
  };
  const NodeId n = w.primary_of(0, true);
  const meta::Catalog whole = w.catalog();
  down(n);
  const NodeId p = w.primary_of(0, true), third = static_cast<NodeId>(6 - n - p);
  int b = 1, c = 1;
  while (b < 200 && whole.primary({w.table_id, w.fragment_of(b)}) != third) b++;
  while (w.fragment_of(c) != w.fragment_of(0)) c++;
  w.join(n);
  w.pass_time(500 * kMillisecond);
  w.hold(third, p);
  w.send({{Op::insert, b, 7}, {Op::insert, 0, 7}});
  for (int i = 0; i < 5 && w.read(b) != 7; i++) w.release_once(third, p);
  REQUIRE((w.read(b) == 7 && w.read(0) == -1));
  w.pass_time(20 * kMillisecond);  // the backups learn that it is prepared

  w.run(meta::NodeInSync{n, w.catalog().node(n)->incarnation, w.catalog().group(0)->content_view()});
  w.tell(n);
  w.tell(third);
  w.pass_time(300 * kMillisecond);                                   // n appends the commit
  w.send({{Op::insert, c, 8}}, wire::kBegin | wire::kCommit, 0, p);  // p has not heard of the view
  for (const NodeId holder : {p, third})
    REQUIRE(w.worker(holder).replica({w.table_id, w.fragment_of(0)})->appended == 2);
  down(n);
  w.release(third, p);
  w.pass_time(kSecond);
  REQUIRE(w.read(c) == 8);
  down(p);
  w.pass_time(kSecond);
  CHECK((w.read(0) == 7 && w.read(c) == 8));
}

// The coordinator learns of both views at once, so the fragment seems to have kept its primary.
TEST_CASE("a commit ends if its participant is demoted while it prepares, and then leads again") {
  const bool is_record_lost = GENERATE(false, true);
  World w({1, 2, 3, 4});
  w.make_table();
  const auto key_of = [&](NodeId primary) {
    int key = 0;
    while (key < 1000 && w.primary_of(key, true) != primary) key++;
    return key;
  };
  const int anchor = key_of(3), other = key_of(1);
  lose(w, 1);
  w.join(1);
  w.pass_time(100 * kMillisecond);
  const std::uint64_t t = w.new_number();
  REQUIRE(w.exec({{Op::insert, anchor, 1}, {Op::insert, other, 1}}, wire::kBegin, t).head.state == TxnState::open);
  const NodeId from = is_record_lost ? 2 : 1, to = is_record_lost ? 1 : 2;
  w.hold(from, to);
  const std::uint32_t commit = w.send({}, wire::kCommit, t);
  REQUIRE_FALSE(w.replies.contains(commit));

  const meta::NodeInSync in_sync{1, w.catalog().node(1)->incarnation, w.catalog().group(0)->content_view()};
  REQUIRE(w.run(in_sync).error == Error::ok);
  w.tell(1);
  w.tell(2);
  w.release(from, to);
  w.pass_time(50 * kMillisecond);
  lose(w, 1);
  w.pass_time(kSecond);

  REQUIRE(w.replies.contains(commit));
  CHECK(w.replies[commit].head.state == TxnState::aborted);
  CHECK(w.exec({{Op::insert, anchor, 2}, {Op::insert, other, 2}}).head.state == TxnState::committed);
}
