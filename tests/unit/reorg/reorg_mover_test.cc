#include <catch2/catch.hpp>

#include <map>

#include "reorg/mover.h"
#include "engine/fragment.h"
#include "store/change.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::reorg;

namespace {

// A fragment without rows that counts how often, and for how much, it is asked; a range after the other.
struct FakeRows : RowAccess {
  std::vector<std::size_t> takes, drops;
  std::vector<std::pair<std::uint64_t, std::size_t>> scans;  // the cursor, and for how many targets
  std::uint64_t served_now = 0;
  bool all_move = false;
  std::uint32_t locked_rows = 0;  // of each range
  bool is_primary(FragmentRef) const override { return true; }
  Taken take(FragmentRef, std::span<const FragmentId> to, std::uint64_t cursor, std::size_t rows_max,
             Writer& w) override {
    scans.emplace_back(cursor, to.size());
    for (const FragmentId f : to) w.put(store::Change{store::ChangeKind::put, 0, 0, 0, f});  // bucket f goes there
    takes.push_back(rows_max);
    Taken t;
    t.hold = static_cast<std::uint32_t>(takes.size());
    t.next = cursor + 1;
    t.rows = all_move ? static_cast<std::uint32_t>(rows_max) : 1;
    t.waiting = locked_rows;
    return t;
  }
  std::size_t released = 0;
  void release(std::uint32_t) override { released++; }
  bool lock_again(FragmentRef, Bytes, std::uint64_t) override { return true; }
  std::vector<std::uint64_t> put_tags;
  Error put(FragmentRef, Bytes, std::uint64_t tag) override {
    put_tags.push_back(tag);
    return Error::ok;
  }
  std::uint64_t drop(FragmentRef, std::uint64_t cursor, std::size_t rows_max, std::uint32_t*, bool* busy) override {
    drops.push_back(rows_max);
    *busy = false;
    return cursor + 1;
  }
  bool freeze(FragmentRef, std::uint16_t, std::uint16_t) override { return true; }
  bool quiet(FragmentRef, std::uint16_t, std::uint16_t) override { return true; }
  store::BucketSum sum(FragmentRef, std::uint16_t) const override { return {}; }
  std::uint64_t outcomes(FragmentRef, std::uint64_t, Writer&) const override { return UINT64_MAX; }
  void end_of_outcomes(FragmentRef, FragmentId, Writer&) const override {}
  Error put_outcomes(FragmentRef, Bytes, std::uint64_t) override { return Error::ok; }
  Sequence appended(FragmentRef) const override { return 1; }
  bool visible(FragmentRef, Sequence) const override { return true; }
  Epoch epoch() const override { return 1; }
  std::uint64_t served() const override { return served_now; }
  Histogram times;
  Histogram service_times() const override { return times; }
};

struct Links : Mover::Sender {
  Writer out;
  bool reachable(NodeId) const override { return true; }
  std::vector<NodeId> told;
  Writer& to(NodeId node) override {
    told.push_back(node);
    return out;
  }
};

// Node 1 is the primary of fragment 0 of a table that is being spread from one group to two.
struct Moving {
  meta::test::Story s = meta::test::small_cluster(6);
  FakeRows rows;
  Links links;
  Mover mover{1, 0, rows, links};
  Time now = kSecond;

  explicit Moving(std::vector<std::vector<NodeId>> groups = {{3, 4}}) {
    s.apply(meta::RaiseLevel{meta::kOldestServedLevel});
    s.ok(s.create("t"));
    s.ok(meta::CreateGroups{std::move(groups)});
    s.ok(s.reorganise("t"));
  }
  void enter(std::initializer_list<meta::Phase> phases) {
    for (const meta::Phase p : phases) s.ok(meta::AdvanceReorg{1, p, 0});
    mover.set_catalog(now, std::make_shared<meta::Catalog>(s.c));
  }
  // The new primaries hold what they were sent, or refuse it.
  void answer(Error error = Error::ok) {
    const std::string sent(links.out.view());
    links.out.clear();
    Bytes rest = sent;
    wire::Message m;
    bool damaged = false;
    while (wire::next_message(rest, &m, &damaged)) {
      m.type = static_cast<std::uint16_t>(wire::Type::move_ack);
      auto word = load<MoveMessage>(m.body.data());
      word.error = error;
      Writer body;
      body.put(word);
      if (error != Error::ok) m.body = body.view();
      mover.on_message(now, m, 3);
    }
  }
  void serve_and_pump() {
    rows.served_now += 1000;
    mover.pump(now);
  }
};

}  // namespace

TEST_CASE("without clients a mover takes large batches, as many as may be under way") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.mover.pump(m.now);
  CHECK(m.rows.takes.size() == 4);
  CHECK(m.rows.takes.front() >= 512);
}

TEST_CASE("batches shrink until they fit the receiver's redo log, and only a single row ends the attempt") {
  Moving m;
  m.rows.all_move = true;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  for (std::size_t rows = kBatchRows; rows > 0; rows /= 2) {
    m.mover.pump(m.now += kSecond);
    CHECK(std::exchange(m.rows.takes, {}) == std::vector<std::size_t>(kBatchesMax, rows));
    m.answer(Error::txn_too_large);
  }
  m.mover.pump(m.now += kSecond);
  CHECK(m.rows.takes.empty());
}

TEST_CASE("a mover waits for a bounded number of locked rows") {
  Moving m;
  m.rows.locked_rows = kWaitingRowsMax;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.mover.pump(m.now);
  m.answer();
  m.mover.pump(m.now += kSecond);
  CHECK(m.rows.takes.size() == 1);
  m.mover.on_row_locked({m.s.c.table("t")->id, 0}, 0, true, {}, {}, 0);
  m.mover.pump(m.now += kSecond);
  CHECK(m.rows.takes.size() == 2);
}

TEST_CASE("beside many clients a mover takes one small batch, and the next when it has arrived and after a pause") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.serve_and_pump();
  REQUIRE(m.rows.takes.size() == 1);
  CHECK(m.rows.takes.front() <= 256);
  m.answer();
  m.serve_and_pump();
  CHECK(m.rows.takes.size() == 1);
  const Time due = m.mover.wake();
  CHECK(due > m.now);
  m.now = due - 1;
  m.serve_and_pump();
  CHECK(m.rows.takes.size() == 1);
  m.now = due;
  m.serve_and_pump();
  CHECK(m.rows.takes.size() == 2);
  m.now += 10 * kMillisecond;  // that one is on its way
  m.serve_and_pump();
  CHECK(m.rows.takes.size() == 2);
  // The clients have left: full speed again.
  m.now += kSecond;
  m.mover.pump(m.now);
  CHECK(m.rows.takes.size() == 5);
  CHECK(m.rows.takes.back() >= 512);
}

TEST_CASE("beside few clients a mover takes large batches without a pause") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.rows.served_now++;
  m.mover.pump(m.now);
  const std::size_t at_once = m.rows.takes.size();
  CHECK(at_once < kBatchesMax);
  m.answer();
  m.mover.pump(m.now);
  CHECK(m.rows.takes == std::vector<std::size_t>(2 * at_once, kBatchRows));
}

TEST_CASE("one scan serves all targets, and only a target that has failed gets rows again") {
  Moving m({{3, 4}, {5, 6}});
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.mover.pump(m.now);
  using Scans = decltype(m.rows.scans);
  CHECK(std::exchange(m.rows.scans, {}) == Scans{{0, 2}, {1, 2}, {2, 2}, {3, 2}});
  CHECK(m.links.told.size() == 8);
  const std::string sent(m.links.out.view());
  m.links.out.truncate(sent.size() / 8 * 7);
  m.answer();
  CHECK(m.rows.released == 3);  // the last range has one batch left
  m.links.out.raw(sent.substr(sent.size() / 8 * 7));
  m.answer(Error::redo_full);
  CHECK(m.rows.released == 4);
  m.mover.pump(m.now += kSecond);
  CHECK(m.rows.scans == Scans{{3, 1}, {4, 2}, {5, 2}, {6, 2}});
}

TEST_CASE("cleaning keeps the same pace beside clients") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying, meta::Phase::deciding, meta::Phase::switched,
           meta::Phase::settling, meta::Phase::cleaning});
  for (int i = 0; i < 10 && m.rows.drops.empty(); i++) {
    m.serve_and_pump();
    m.answer();
  }
  REQUIRE(m.rows.drops.size() == 1);
  CHECK(m.rows.drops.front() <= 256);
  m.now = m.mover.wake();
  m.serve_and_pump();
  CHECK(m.rows.drops.size() == 2);
  m.now += kSecond;
  m.mover.pump(m.now);
  CHECK(m.rows.drops.size() == 6);
}

TEST_CASE("outcomes that the new fragment refuses are sent again, because the job cannot roll back") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying, meta::Phase::deciding, meta::Phase::switched,
           meta::Phase::settling, meta::Phase::cleaning});
  for (int i = 0; i < 10; i++) {
    m.mover.pump(m.now += kSecond);
    m.answer(i == 0 ? Error::txn_too_large : Error::ok);
  }
  CHECK_FALSE(m.rows.drops.empty());
}

TEST_CASE("buckets are equal when every new primary has answered the same question") {
  Moving m({{3, 4}, {5, 6}});
  m.enter({meta::Phase::doubling, meta::Phase::copying, meta::Phase::deciding});
  const auto questions = [&] {
    m.now += 100 * kMillisecond;
    m.mover.pump(m.now);
    std::map<FragmentId, SumsMessage> asked;
    Bytes rest = m.links.out.view();
    wire::Message q;
    bool damaged = false;
    while (wire::next_message(rest, &q, &damaged)) {
      const auto s = load<SumsMessage>(q.body.data());
      asked[s.to] = s;
    }
    m.links.out.clear();
    return asked;
  };
  const auto answer = [&](SumsMessage s, Error error) {
    s.error = error;
    Writer w;
    w.put(s);
    wire::Message reply;
    reply.type = static_cast<std::uint16_t>(wire::Type::sums_reply);
    reply.body = w.view();
    m.mover.on_message(m.now, reply, 3);
  };
  const auto first = questions();
  REQUIRE(first.size() == 2);
  const FragmentId a = first.begin()->first, b = first.rbegin()->first;
  answer(first.at(b), Error::not_ready);
  const auto second = questions();
  REQUIRE(second.size() == 2);
  answer(first.at(a), Error::ok);  // late
  answer(second.at(a), Error::ok);
  CHECK(questions().empty());
  const auto done = [&] {
    JobReport report;
    m.mover.report(&report);
    return report.fragments.at(0).done;
  };
  CHECK_FALSE(done());  // b has not answered yet
  answer(second.at(b), Error::ok);
  CHECK(done());
}

TEST_CASE("rows that have come are acknowledged when they are held, unless their sender is lost") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  for (const NodeId from : {NodeId{1}, NodeId{2}}) {
    Writer w;
    w.put(MoveMessage{1, from, 1, static_cast<std::uint16_t>(from - 1), 2, Error::ok, kMoveViewAndRows, 0});
    w.u64(m.s.c.view);
    wire::Message rows;
    rows.type = static_cast<std::uint16_t>(wire::Type::move_rows);
    rows.body = w.view();
    REQUIRE(m.mover.on_message(m.now, rows, from));
  }
  REQUIRE(m.rows.put_tags.size() == 2);
  CHECK(m.links.told.empty());
  m.mover.node_down(2);
  for (const std::uint64_t tag : m.rows.put_tags) m.mover.on_row_moved({1, 2}, tag, true);
  CHECK(m.links.told == std::vector<NodeId>{1});
}

TEST_CASE("rows that a former primary sent arrive too late, and are refused") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  for (const NodeId from : {NodeId{2}, NodeId{1}}) {
    Writer w;
    w.put(MoveMessage{1, from, 1, 0, 2, Error::ok, kMoveViewAndRows, 0});
    w.u64(m.s.c.view);
    wire::Message rows;
    rows.type = static_cast<std::uint16_t>(wire::Type::move_rows);
    rows.body = w.view();
    REQUIRE(m.mover.on_message(m.now, rows, from));
    CHECK(m.rows.put_tags.size() == (from == 1 ? 1 : 0));
  }
}

TEST_CASE("rows are refused if their sender has lost its office and regained it since") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  const auto arrive = [&](View sent_in) {
    Writer w;
    w.put(MoveMessage{1, 1, 1, 0, 2, Error::ok, kMoveViewAndRows, 0});
    w.u64(sent_in);
    wire::Message rows;
    rows.type = static_cast<std::uint16_t>(wire::Type::move_rows);
    rows.body = w.view();
    m.mover.on_message(m.now, rows, 1);
    return m.rows.put_tags.size();
  };
  const View before = m.s.c.view;
  m.s.ok(m.s.down(1));
  m.s.come_up(1);
  m.enter({});
  CHECK(arrive(before) == 0);
  CHECK(arrive(m.s.c.view) == 1);
}

TEST_CASE("rows that were sent on a broken link stay locked until their receiver has answered on another") {
  Moving m;
  m.enter({meta::Phase::doubling, meta::Phase::copying});
  m.mover.pump(m.now);
  m.links.out.clear();
  m.mover.node_down(3);
  m.mover.pump(m.now += kSecond);
  CHECK(m.rows.released == 0);
  m.answer();
  CHECK(m.rows.released == kBatchesMax);
}
