// A worker's part in snapshots, at the moments that matter.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"
#include "wire/snapshot.h"

namespace ndb::txn_test::snapshots {

using wire::Op;
using wire::SnapshotStep;

struct Cluster : World {
  explicit Cluster(bool unique = false, std::uint8_t level = meta::kLevelWithSnapshots) : World({1, 2}) {
    must(meta::RaiseLevel{level});
    make_table(unique);
    operation_flags = wire::kPlanned;
    while (primary_of(at_1, true) != 1) at_1++;
    while (primary_of(at_2, true) != 2) at_2++;
    if (!unique) REQUIRE(exec({{Op::insert, at_1, 10}, {Op::insert, at_2, 20}}).head.error == Error::ok);
  }

  void deliver(NodeId node, wire::Type type, Bytes body) {
    const wire::Message m{.type = static_cast<std::uint16_t>(type), .body = body};
    step(node, [&](txn::Worker& w) { w.on_message(m, kClientLink, 0); });
    pump();
  }
  // Null: there is no answer yet.
  std::optional<Result<std::string>> answer() {
    if (others.empty()) return std::nullopt;
    const std::string body = std::exchange(others, {}).back().second;
    const auto error = load<Error>(body.data() + 4);
    return error == Error::ok ? Result<std::string>(body.substr(6)) : error;
  }
  std::optional<Result<std::string>> call(NodeId node, SnapshotStep what, std::uint64_t argument, Bytes rest = {}) {
    Writer body;
    body.u32(1);
    body.put(wire::SnapshotCall{what, snapshot, argument});
    body.raw(rest);
    deliver(node, wire::Type::snapshot, body.view());
    return answer();
  }
  Error error_of(NodeId node, SnapshotStep what, std::uint64_t argument, Bytes rest = {}) {
    return call(node, what, argument, rest).value_or(Error::timed_out).error();
  }
  Error begin(NodeId node) { return error_of(node, SnapshotStep::begin, catalog().view); }
  void begin_and_end_epoch() {
    for (const NodeId n : {NodeId{1}, NodeId{2}}) REQUIRE(begin(n) == Error::ok);
    for (const NodeId n : {NodeId{1}, NodeId{2}}) worker(n).set_epoch(2);
  }
  Error fix(NodeId node) { return error_of(node, SnapshotStep::fix, 1); }
  void open() {
    begin_and_end_epoch();
    for (const NodeId n : {NodeId{1}, NodeId{2}}) REQUIRE(fix(n) == Error::ok);
  }
  Result<std::int64_t> seen(std::int32_t a) {
    Writer keys;
    keys.bytes16(key(a));
    const auto row = call(primary_of(a, false), SnapshotStep::read, table_id, keys.view()).value_or(Error::timed_out);
    if (!row) return row.failure();
    return row->size() == 4 ? -1 : value(row->substr(4));
  }
  std::uint64_t versions_bytes() { return worker(1).replicas().versions().used_bytes(); }

  std::uint64_t snapshot = 7;
  std::int32_t at_1 = 0, at_2 = 0;  // keys, by their primaries
};

TEST_CASE("a snapshot is refused below its feature level, and in another view") {
  CHECK(Cluster(false, meta::kLevelWithSnapshots - 1).begin(1) == Error::no_snapshots);
  Cluster c;
  CHECK(c.error_of(1, SnapshotStep::begin, c.catalog().view - 1) == Error::stale_view);
  CHECK(c.error_of(1, SnapshotStep::begin, c.catalog().view + 1) == Error::not_ready);
  c.begin_and_end_epoch();
  meta::AlterTable rename;
  rename.table = "t";
  rename.change = meta::AlterTable::Change::rename_table;
  rename.new_name = "u";
  c.must(rename);
  CHECK(c.fix(1) == Error::stale_view);
}

TEST_CASE("a snapshot opens only when the decisions of its epoch show everywhere") {
  Cluster c;
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 5}, {Op::update, c.at_2, 25}});
  c.release_once(1, 2);  // the branch; its stream is acknowledged next, and then the decision is on its way
  c.release_once(1, 2);
  c.begin_and_end_epoch();
  CHECK(c.fix(2) == Error::ok);
  CHECK(c.fix(1) == Error::timed_out);
  c.release(1, 2);
  CHECK(c.answer().value_or(Error::timed_out).ok());
  c.exec({{Op::update, c.at_1, 0}, {Op::remove, c.at_2}});
  CHECK(*c.seen(c.at_1) == 5);
  CHECK(*c.seen(c.at_2) == 25);
}

TEST_CASE("a read in a snapshot waits for a write of its epoch, but for no later one and no lock") {
  Cluster c;
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 11}});
  c.open();
  CHECK(c.seen(c.at_1).error() == Error::not_ready);
  c.release(1, 2);
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 12}});
  CHECK(*c.seen(c.at_1) == 11);
  c.release(1, 2);
  CHECK(c.read(c.at_1) == 12);
  CHECK(*c.seen(c.at_1) == 11);
}

TEST_CASE("a snapshot frees its versions when it ends, when its client is gone, and in a failover") {
  Cluster c;
  c.open();
  c.exec({{Op::update, c.at_1, 11}});
  REQUIRE(c.versions_bytes() > 0);
  SECTION("end") { CHECK(c.error_of(1, SnapshotStep::end, 0) == Error::ok); }
  SECTION("client") {
    c.step(1, [](txn::Worker& w) {
      w.client_down(kClientLink);
      w.client_up(kClientLink, kSession, 0);
    });
  }
  SECTION("failover") {
    lose(c, 2);
    CHECK(c.seen(c.at_2).error() == Error::snapshot_interrupted);
  }
  c.pass_time(300 * kMillisecond);
  CHECK(c.versions_bytes() == 0);
  CHECK(c.seen(c.at_1).error() == Error::snapshot_interrupted);
}

TEST_CASE("a snapshot without memory fails, and the writer goes on") {
  Cluster c;
  c.open();
  c.worker(1).replicas().versions().set_budget(10);
  CHECK(c.exec({{Op::update, c.at_1, 11}}).head.error == Error::ok);
  CHECK(c.seen(c.at_1).error() == Error::snapshot_too_old);
}

TEST_CASE("a client can neither hoard snapshots nor leave one half open") {
  Cluster c;
  for (int i = 0; i < limits::kClientSnapshotsMax; i++, c.snapshot++) REQUIRE(c.begin(1) == Error::ok);
  CHECK(c.begin(1) == Error::too_many_open);
  c.skip_time(limits::kSnapshotOpening);
  c.pass_time(20 * kMillisecond);
  CHECK(c.worker(1).replicas().versions().snapshots().empty());
}

TEST_CASE("calls for a snapshot that are out of order or malformed get an error") {
  Cluster c;
  CHECK(c.fix(1) == Error::snapshot_interrupted);
  REQUIRE(c.begin(1) == Error::ok);
  CHECK(c.begin(1) == Error::bad_message);
  CHECK(c.seen(c.at_1).error() == Error::bad_message);
  CHECK(c.error_of(1, SnapshotStep::fix, 0) == Error::bad_message);
  CHECK(c.fix(1) == Error::not_ready);  // the worker is still in that epoch
  c.worker(1).set_epoch(2);
  REQUIRE(c.fix(1) == Error::ok);
  CHECK(c.error_of(1, SnapshotStep::read, c.table_id) == Error::bad_message);
  CHECK(c.error_of(1, SnapshotStep::read, c.table_id, Bytes("\1\0x", 3)) == Error::bad_row_image);
  CHECK(c.error_of(1, SnapshotStep::read, 999) == Error::snapshot_table_changed);
  CHECK(c.error_of(1, SnapshotStep{9}, 0) == Error::bad_message);
}

TEST_CASE("no snapshot opens while a writer knows of a dropped index and the node does not") {
  Cluster c(true);
  const View view = c.catalog().view;
  meta::AlterTable drop;
  drop.table = "t";
  drop.change = meta::AlterTable::Change::drop_index;
  drop.name = "b";
  REQUIRE(c.run(drop).error == Error::ok);
  const std::string key = c.key(c.at_1), image = c.image(c.at_1, 1);
  Writer write;
  write.put(wire::Execute{1, wire::kBegin | wire::kCommit | wire::kWithView, 0, 1, c.new_number()});
  write.put(wire::Operation{Op::insert, wire::kPlanned, static_cast<std::uint16_t>(key.size()),
                            static_cast<std::uint32_t>(image.size()), c.table_id, c.shape.hash(key)});
  write.raw(key + image);
  write.u64(c.catalog().table(c.table_id)->rules_view);
  c.deliver(1, wire::Type::execute, write.view());
  REQUIRE(c.read(c.at_1) == 1);  // without its index row
  CHECK(c.error_of(1, SnapshotStep::begin, view) == Error::not_ready);
  c.spread();
  CHECK(c.begin(1) == Error::ok);
}

}  // namespace ndb::txn_test::snapshots
