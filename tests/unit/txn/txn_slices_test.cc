// Transactions with more rows than a step may touch (lib/txn/slice.h).
#include <catch2/catch.hpp>

#include "base/work.h"
#include "txn/redo/replica_state.h"
#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;
using wire::Op;
using wire::TxnState;

namespace {

constexpr int kLarge = 30000;

struct LargeWorld : World {
  std::vector<std::int32_t> keys;  // kLarge of them, all with node 1 as their primary
  std::uint64_t most = 0;          // work of a step

  LargeWorld() : World({1, 2}) {
    make_table();
    for (std::int32_t k = 0; keys.size() < kLarge; k++) {
      if (primary_of(k, true) == 1) keys.push_back(k);
    }
    watch_step = [this](std::uint64_t work) { most = std::max(most, work); };
  }
  std::vector<Ask> all(Op kind, std::int32_t value = 0) const {
    std::vector<Ask> asks;
    for (const std::int32_t k : keys) asks.push_back({kind, k, value});
    return asks;
  }
  template <class Done>
  void until(Done done) {
    for (int i = 0; i < 200 && !done(); i++) pass_time(10 * kMillisecond);
    REQUIRE(done());
  }
  TxnState await(std::uint32_t request) {
    until([&] { return replies.count(request) != 0; });
    return replies[request].head.state;
  }
  const txn::Replica& replica(NodeId n) { return *worker(n).replica({table_id, fragment_of(keys[0])}); }
  std::int32_t key_of_node_2() const {
    std::int32_t k = 0;
    while (primary_of(k, true) != 2) k++;
    return k;
  }
};

}  // namespace

TEST_CASE("a large commit takes many steps, and is answered when all of its rows show") {
  LargeWorld w;
  auto asks = w.all(Op::insert, 1);
  const int shape = GENERATE(0, 1, 2);  // in one fragment; as the anchor; as a prepared participant
  if (shape != 0) asks.insert(shape == 1 ? asks.end() : asks.begin(), {Op::insert, w.key_of_node_2(), 1});
  const std::uint32_t request = w.send(asks);
  w.until([&] { return w.replica(1).rows.rows() > 0; });
  CHECK(w.replies.count(request) == 0);
  const std::uint32_t later = w.send({{Op::update, w.keys.back(), 2}});
  CHECK(w.await(request) == TxnState::committed);
  CHECK(w.replica(1).rows.rows() == kLarge);
  CHECK(w.await(later) == TxnState::committed);
  w.pass_time(200 * kMillisecond);
  CHECK(w.read(w.keys.back()) == 2);
  check_equal(w, {1, 2});
  CHECK(w.most < limits::kStepWorkMax);
}

TEST_CASE("a commit that shows in part is completed by the next primary") {
  LargeWorld w;
  w.send(w.all(Op::insert, 1));
  w.until([&] { return w.replica(1).shown_in_part; });
  lose(w, 1);
  w.until([&] { return w.replica(2).role == txn::Role::primary; });
  CHECK(w.replica(2).rows.rows() == kLarge);
  CHECK(w.most < limits::kStepWorkMax);
}

TEST_CASE("a node that is filled in the middle of a commit gets all of it") {
  LargeWorld w;
  lose(w, 2);
  w.send(w.all(Op::insert, 1));
  w.until([&] { return w.replica(1).shown_in_part; });
  w.join(2);
  w.pass_time(kSecond);
  let_in(w, 2);
  CHECK(w.replica(2).rows.rows() == kLarge);
  check_equal(w, {1, 2});
}

TEST_CASE("a large transaction is undone in many steps, and its rows never show") {
  LargeWorld w;
  const std::uint64_t number = w.new_number();
  REQUIRE(w.await(w.send(w.all(Op::insert, 1), wire::kBegin, number)) == TxnState::open);
  CHECK(w.exec({}, wire::kAbort, number).head.state == TxnState::aborted);
  CHECK(w.replica(1).undoing == 1);
  CHECK(w.read(w.keys.back()) == -1);
  SECTION("another one waits for them") {
    CHECK(w.await(w.send({{Op::insert, w.keys.back(), 2}})) == TxnState::committed);
    CHECK(w.replica(1).rows.rows() == 1);
    CHECK(w.replica(1).rows.rows_uncommitted() == 0);
    CHECK(w.most < limits::kStepWorkMax);
  }
  SECTION("its table is dropped") { w.must(meta::DropTable{"t", false}); }
  w.until([&] { return w.worker(1).quiet(); });
}

TEST_CASE("a former primary undoes its rows before it applies those of its successor") {
  World w({1, 2});
  w.make_table();
  std::vector<World::Ask> asks;
  for (std::int32_t k = 0; asks.size() < kLarge; k++) {
    if (w.primary_of(k, true) == 1) asks.push_back({Op::insert, k, 1});
  }
  lose(w, 1);
  w.join(1);
  w.pass_time(100 * kMillisecond);
  w.send(asks, wire::kBegin);
  w.pass_time(200 * kMillisecond);
  REQUIRE(w.worker(1).filled());
  w.must(meta::NodeInSync{1, w.catalog().node(1)->incarnation, w.catalog().group(0)->content_view()});
  REQUIRE(w.primary_of(asks.back().a, true) == 1);
  REQUIRE(w.exec({{Op::insert, asks.back().a, 2}}).head.state == TxnState::committed);
  REQUIRE(w.exec({{Op::insert, asks.front().a, 2}}).head.state == TxnState::committed);  // tells node 2
  w.pass_time(kSecond);
  check_equal(w, {1, 2});
}

TEST_CASE("three transactions share many rows, and the last one may write them") {
  LargeWorld w;
  REQUIRE(w.await(w.send(w.all(Op::insert, 1))) == TxnState::committed);
  const std::uint64_t numbers[] = {w.new_number(), w.new_number(), w.new_number()};
  for (const std::uint64_t n : numbers)
    REQUIRE(w.await(w.send(w.all(Op::read_shared), wire::kBegin, n)) == TxnState::open);
  const std::uint32_t write = w.send(w.all(Op::update, 2), wire::kCommit, numbers[2]);
  for (const std::uint64_t n : {numbers[0], numbers[1]}) {
    w.pass_time(100 * kMillisecond);
    CHECK(w.replies.count(write) == 0);
    w.exec({}, wire::kAbort, n);
  }
  CHECK(w.await(write) == TxnState::committed);
  CHECK(w.read(w.keys.back()) == 2);
  CHECK(w.most < limits::kStepWorkMax);
}

TEST_CASE("a transaction that shares a row may write it before those that wait for it") {
  World w({1, 2});
  w.make_table();
  REQUIRE(w.exec({{Op::insert, 1, 1}}).head.state == TxnState::committed);
  const std::uint64_t first = w.new_number(), second = w.new_number();
  for (const std::uint64_t n : {first, second}) w.exec({{Op::read_shared, 1}}, wire::kBegin, n);
  const std::uint32_t other = w.send({{Op::update, 1, 3}});
  w.pass_time(10 * kMillisecond);
  const std::uint32_t sharer = w.send({{Op::update, 1, 2}}, wire::kCommit, first);
  w.pass_time(10 * kMillisecond);
  w.exec({}, wire::kAbort, second);
  w.pass_time(100 * kMillisecond);
  CHECK(w.replies.count(sharer) + w.replies.count(other) == 2);
  CHECK(w.read(1) == 3);
}

TEST_CASE("a commit that shows in part when its table is dropped is recorded whole") {
  LargeWorld w;
  const std::uint32_t request = w.send(w.all(Op::insert, 1));
  w.until([&] { return w.replica(1).shown_in_part; });
  w.must(meta::DropTable{"t", false});
  CHECK(w.await(request) == TxnState::committed);
  w.until([&] { return w.worker(1).quiet(); });
}

TEST_CASE("a reorganisation's wait for a row ends with the primary's role") {
  World w({1, 2});
  w.make_table();
  std::int32_t k = 0;
  while (w.primary_of(k, true) != 1) k++;
  w.exec({{Op::insert, k, 1}});
  lose(w, 1);
  w.join(1);
  w.pass_time(100 * kMillisecond);
  w.exec({{Op::read_exclusive, k}}, wire::kBegin);
  const FragmentRef ref{w.table_id, w.fragment_of(k)};
  bool again = false;
  txn::RowMoves& moves = w.worker(2).moves();
  const auto lock = [&] { return moves.lock(ref, w.key(k), w.shape.hash(w.key(k))); };
  moves.row_locked = [&](FragmentRef, std::uint32_t, bool, Bytes, Bytes key, std::uint64_t) {
    CHECK(key == w.key(k));
    again = again || lock();
  };
  w.step(2, [&](txn::Worker&) { REQUIRE(lock()); });
  let_in(w, 1);
  CHECK_FALSE(again);
  CHECK(w.worker(2).replica(ref)->branches == 0);
}

TEST_CASE("a branch whose prepare record commits after a demotion ends, even if its node is the primary again") {
  LargeWorld w;
  const std::int32_t k = w.keys.back(), anchor = w.key_of_node_2();
  w.keys.pop_back();
  lose(w, 1);
  w.join(1);
  w.pass_time(100 * kMillisecond);
  w.hold(1, 2);
  w.send(w.all(Op::insert, 1));
  w.until([&] { return w.replica(1).appended > w.replica(2).committed; });
  w.send({{Op::insert, anchor, 1}, {Op::insert, k, 1}});
  w.must(meta::NodeInSync{1, w.catalog().node(1)->incarnation, w.catalog().group(0)->content_view()});
  w.release(1, 2);
  for (int i = 0; i < 1000 && w.replica(1).role != txn::Role::primary; i++) {
    w.skip_time(kMillisecond);
    w.step(1, [](txn::Worker& x) { x.on_time(); });
    w.pump();
  }
  REQUIRE(w.exec({{Op::insert, k, 2}}).head.state == TxnState::committed);
  REQUIRE(w.replica(2).shown_in_part);
  lose(w, 1);
  w.until([&] { return w.replica(2).role == txn::Role::primary && w.worker(2).quiet(); });
  CHECK(w.exec({{Op::update, k, 3}}).head.state == TxnState::committed);
}

TEST_CASE("a prepared branch does not abort a transaction that is still at work") {
  LargeWorld w;
  auto asks = w.all(Op::insert, 1);
  asks.push_back({Op::insert, w.key_of_node_2(), 1});
  const std::uint32_t request = w.send(asks);
  for (int i = 0; i < 4; i++) {  // node 1 is slow
    w.skip_time(100 * kMillisecond);
    w.pass_time(10 * kMillisecond);
  }
  CHECK(w.await(request) == TxnState::committed);
}

namespace {

// Its transaction has written every row twice: half of its 1.5 MB of changes are dead.
struct PiecesWorld : LargeWorld {
  const std::uint64_t number = new_number();
  std::uint32_t commit = 0;

  explicit PiecesWorld(bool anchor_elsewhere) {
    auto first = all(Op::insert, 1);
    first.insert(anchor_elsewhere ? first.begin() : first.end(), {Op::insert, key_of_node_2(), 1});
    const NodeId coordinator = anchor_elsewhere ? 2 : 1;
    REQUIRE(await(send(first, wire::kBegin, number)) == TxnState::open);
    commit = send(all(Op::replace, 2), wire::kCommit, number, coordinator);
    until([&] { return !replica(2).pieces.view().empty(); });
  }
  void check_all_or_nothing(NodeId n, bool all) {
    pass_time(2 * kSecond);
    CHECK(replica(n).rows.rows() == (all ? kLarge : 0));
    CHECK(read(keys.back()) == (all ? 2 : -1));
    CHECK(read(key_of_node_2()) == (all ? 1 : -1));
    CHECK(replica(n).prepared_bytes() == 0);
    CHECK(most < limits::kStepWorkMax);
  }
};

}  // namespace

TEST_CASE("the changes of a large transaction go ahead in pieces, and take effect with its record only") {
  const bool anchor_elsewhere = GENERATE(false, true);
  PiecesWorld w(anchor_elsewhere);
  CHECK(w.replica(2).rows.rows() == 0);
  SECTION("it commits") {
    CHECK(w.await(w.commit) == TxnState::committed);
    for (const NodeId n : {NodeId{1}, NodeId{2}}) w.check_all_or_nothing(n, true);
    check_equal(w, {1, 2});
  }
  SECTION("its primary dies") {
    lose(w, 1);
    w.check_all_or_nothing(2, false);
  }
  SECTION("its client leaves") {
    w.step(anchor_elsewhere ? 2 : 1, [](txn::Worker& x) { x.client_down(kClientLink); });
    w.step(anchor_elsewhere ? 2 : 1, [](txn::Worker& x) { x.client_up(kClientLink, kSession, 0); });
    w.pump();
    for (const NodeId n : {NodeId{1}, NodeId{2}}) w.check_all_or_nothing(n, false);
  }
}

TEST_CASE("the answers to many requests in one frame are spread over steps") {
  LargeWorld w;
  REQUIRE(w.await(w.send({{Op::insert, w.keys[0], 1}})) == TxnState::committed);
  std::vector<World::Ask> asks(limits::kSliceRowsMin, {Op::read, w.keys[0]});
  asks.insert(asks.begin(), {Op::read, w.key_of_node_2()});
  constexpr std::size_t kRequests = 6000;
  w.replies.clear();
  w.hold(2, 1);
  for (std::size_t i = 0; i < kRequests; i++) w.send(asks);
  w.release(2, 1);
  CHECK(w.replies.size() < kRequests);
  w.until([&] { return w.replies.size() == kRequests; });
}

namespace {

// As many outcomes as a replica keeps: 8 MiB.
constexpr std::uint64_t kCrowd = txn::Outcomes::kSessionsMax - 1;
void remember_a_crowd(txn::Replica& r) {
  for (std::uint64_t session = 1000; session < 1000 + kCrowd; session++) {
    for (std::uint64_t n = 1; n <= txn::Outcomes::kWindow; n++) r.outcomes.put({session, n}, txn::Outcome::committed);
  }
}
bool remembers_the_crowd(const txn::Replica& r) {
  for (std::uint64_t session = 1000; session < 1000 + kCrowd; session++) {
    if (r.outcomes.get({session, 1 + session % txn::Outcomes::kWindow}) != txn::Outcome::committed) return false;
  }
  return true;
}

// Node 1 has a large state: the pieces of a transaction, or the same as a prepared one, and many outcomes.
struct StateWorld : PiecesWorld {
  explicit StateWorld(bool prepared) : PiecesWorld(prepared) {
    hold(1, 2);
    hold(2, 1);
    for (int i = 0; i < 100 && (prepared ? replica(1).prepared.empty() : replica(1).pieces.view().empty()); i++) {
      pass_time(10 * kMillisecond);
      release_once(1, 2);
      release_once(2, 1);
    }
    REQUIRE(replica(1).prepared.empty() != prepared);
    REQUIRE(replica(1).prepared_bytes() > 200'000);
    remember_a_crowd(*worker(1).replica(replica(1).ref));
  }
};

}  // namespace

TEST_CASE("a large state is taken at once, and written in many steps as it was then") {
  const bool prepared = GENERATE(false, true);
  StateWorld w(prepared);
  const txn::Replica& original = w.replica(1);
  const auto changes_of = [&](const txn::Replica& r) {
    return std::string(prepared ? r.prepared.find({kSession, w.number})->changes.view() : r.pieces.view());
  };
  const std::string changes = changes_of(original);
  txn::Context context({});
  context.catalog = std::make_shared<meta::Catalog>(w.catalog());
  Writer state;
  txn::StateRest rest = encode_state(original, context, state);
  CHECK(state.size() < 100);
  w.release(1, 2);
  w.release(2, 1);
  REQUIRE(w.await(w.commit) == TxnState::committed);

  LargeWorld other;
  txn::Replica& copy = *other.worker(2).replica(original.ref);
  Reader in(state.view());
  REQUIRE(decode_state(copy, in, 0));
  while (!rest.empty()) {
    Writer records;
    rest.write_some(w.worker(1).replicas(), context.state_bytes(), records);
    REQUIRE(records.size() < 2 * context.state_bytes() + 1000);
    other.step(2, [&](txn::Worker& x) { x.replication().complete_state(copy, records.view(), true); });
  }
  CHECK((changes_of(copy) == changes));
  CHECK(remembers_the_crowd(copy));
  CHECK(other.most < limits::kStepWorkMax);
}

TEST_CASE("a node that joins gets a large state in many steps, while its transaction commits") {
  LargeWorld w;
  lose(w, 2);
  remember_a_crowd(*w.worker(1).replica(w.replica(1).ref));
  const std::uint64_t number = w.new_number();
  REQUIRE(w.await(w.send(w.all(Op::insert, 1), wire::kBegin, number)) == TxnState::open);
  REQUIRE(w.await(w.send(w.all(Op::replace, 2), 0, number)) == TxnState::open);
  w.hold(2, 1);
  w.join(2);
  w.pass_time(30 * kMillisecond);
  const std::uint32_t commit = w.send(w.all(Op::replace, 3), wire::kCommit, number);
  w.until([&] { return w.replica(1).pieces.view().size() > 600'000; });
  w.release_once(2, 1);  // only the request: the first batches are not acknowledged
  REQUIRE(w.await(commit) == TxnState::committed);
  REQUIRE(w.replica(2).held_upto);
  w.release(2, 1);
  w.until([&] { return w.worker(2).filled(); });
  let_in(w, 2);
  w.until([&] { return w.replica(2).committed == w.replica(1).committed; });
  check_equal(w, {1, 2});
  CHECK(remembers_the_crowd(w.replica(2)));
  CHECK(w.most < limits::kStepWorkMax);
}

TEST_CASE("the transactions that a failure ends are aborted in many steps") {
  constexpr std::size_t kOpen = 10000;
  const bool coordinated_here = GENERATE(false, true);
  LargeWorld w;
  const std::int32_t there = w.key_of_node_2();
  REQUIRE(w.exec({{Op::insert, there, 1}}).head.state == TxnState::committed);
  std::uint64_t last = 0;
  for (std::size_t i = 0; i < kOpen; i++) {
    std::vector<World::Ask> asks{{Op::insert, w.keys[i], 1}, {Op::read_shared, there}};
    if (!coordinated_here) std::swap(asks[0], asks[1]);
    REQUIRE(w.exec(asks, wire::kBegin, last = w.new_number()).head.state == TxnState::open);
  }
  w.kill(2);
  CHECK(w.replica(1).rows.rows_uncommitted() > kOpen / 2);
  w.pump();
  if (coordinated_here) CHECK(w.exec({}, wire::kCommit, last).head.state == TxnState::aborted);
  w.until([&] { return w.worker(1).quiet(); });
  CHECK(w.replica(1).rows.rows_uncommitted() == 0);
  CHECK(w.replica(1).rows.rows() == 0);
}

TEST_CASE("a backup acknowledges a large commit although a read of a snapshot has applied the rest of it") {
  LargeWorld w;
  const std::uint32_t request = w.send(w.all(Op::insert, 1));
  w.until([&] { return w.replica(2).late_upto > w.replica(2).committed; });
  auto& backup = const_cast<txn::Replica&>(w.replica(2));
  const Sequence all = backup.late_upto;
  w.step(2, [&](txn::Worker& x) {
    for (int slice = 0; slice < kLarge && !x.replication().follow_commit(backup, all); slice++) {
    }
  });
  REQUIRE(backup.committed == all);
  CHECK(w.await(request) == TxnState::committed);
  w.until([&] { return w.replica(1).remotes.front().visible == all; });
}
