// A worker's part in snapshots, at the moments that matter.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"
#include "wire/snapshot.h"

namespace ndb::txn_test::snapshots {

using wire::Op;
using wire::SnapshotStep;

inline constexpr Epoch kEpoch = 1;  // in which every worker begins
inline constexpr std::uint64_t kName = kEpoch | wire::kKeptSnapshot;

struct Cluster : World {
  Cluster() : World({1, 2}) {
    make_table();
    while (primary_of(at_1, true) != 1) at_1++;
    while (primary_of(at_2, true) != 2) at_2++;
    REQUIRE(exec({{Op::insert, at_1, 10}, {Op::insert, at_2, 20}}).head.error == Error::ok);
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
  std::optional<Result<std::string>> call(NodeId node, const wire::SnapshotCall& head, Bytes rest = {}) {
    Writer body;
    body.u32(1);
    body.put(head);
    if (head.step == SnapshotStep::read) body.u64(view);
    body.raw(rest);
    deliver(node, wire::Type::snapshot, body.view());
    return answer();
  }
  Error error_of(NodeId node, const wire::SnapshotCall& head, Bytes rest = {}) {
    return call(node, head, rest).value_or(Error::timed_out).error();
  }
  Error propose(NodeId node, View in) { return error_of(node, {SnapshotStep::propose, kEpoch, in}); }
  void retain(NodeId node, const std::vector<Epoch>& epochs) {
    Writer list;
    for (const Epoch epoch : epochs) list.u64(epoch);
    REQUIRE_FALSE(call(node, {SnapshotStep::retain, 0, 0}, list.view()).has_value());
  }
  // As a client that is its own keeper.
  void open() {
    view = catalog().view;
    for (const NodeId n : {NodeId{1}, NodeId{2}}) REQUIRE(propose(n, view) == Error::ok);
    for (const NodeId n : {NodeId{1}, NodeId{2}}) retain(n, {kEpoch});
  }
  // Error::timed_out: the read waits.
  Result<std::int64_t> value_in(const std::optional<Result<std::string>>& reply) const {
    if (!reply) return Error::timed_out;
    const Result<std::string>& row = *reply;
    if (!row) return row.failure();
    return row->size() == 4 ? -1 : value(row->substr(4));
  }
  Result<std::int64_t> seen(std::int32_t a) {
    Writer keys;
    keys.bytes16(key(a));
    return value_in(call(primary_of(a, false), {SnapshotStep::read, kName, table_id}, keys.view()));
  }
  std::uint64_t versions_bytes() { return worker(1).replicas().versions().used_bytes(); }

  View view = 0;                    // of the snapshot
  std::int32_t at_1 = 0, at_2 = 0;  // keys, by their primaries
};

TEST_CASE("a snapshot is refused in another view") {
  Cluster c;
  CHECK(c.propose(1, c.catalog().view - 1) == Error::stale_view);
  CHECK(c.propose(1, c.catalog().view + 1) == Error::stale_view);
  CHECK(c.propose(1, c.catalog().view) == Error::ok);
}

TEST_CASE("a read in a snapshot waits until a decision of its epoch shows at the participant") {
  Cluster c;
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 5}, {Op::update, c.at_2, 25}});
  c.release_once(1, 2);  // the branch is prepared, and the decision is on its way
  c.open();
  CHECK(c.seen(c.at_2).error() == Error::timed_out);
  c.release(1, 2);
  c.pass_time(20 * kMillisecond);
  CHECK(*c.value_in(c.answer()) == 25);
  c.exec({{Op::update, c.at_1, 0}, {Op::remove, c.at_2}});
  CHECK(*c.seen(c.at_1) == 5);
  CHECK(*c.seen(c.at_2) == 25);
}

TEST_CASE("a read in a snapshot waits for a write of its epoch, but for no later one and no lock") {
  Cluster c;
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 11}});
  c.open();
  CHECK(c.seen(c.at_1).error() == Error::timed_out);
  c.release(1, 2);
  c.pass_time(20 * kMillisecond);
  CHECK(*c.value_in(c.answer()) == 11);
  c.hold(1, 2);
  c.send({{Op::update, c.at_1, 12}});
  CHECK(*c.seen(c.at_1) == 11);
  c.release(1, 2);
  CHECK(c.read(c.at_1) == 12);
  CHECK(*c.seen(c.at_1) == 11);
}

TEST_CASE("a snapshot frees its versions when it ends, and some time after its client is gone") {
  Cluster c;
  c.open();
  c.exec({{Op::update, c.at_1, 11}});
  REQUIRE(c.versions_bytes() > 0);
  SECTION("end") { c.retain(1, {}); }
  SECTION("client") {
    c.step(1, [](txn::Worker& w) {
      w.client_down(kClientLink);
      w.client_up(kClientLink, kSession, 0);
    });
    CHECK(*c.seen(c.at_1) == 10);
    c.skip_time(limits::kHoldLasts);
  }
  c.pass_time(2 * kSecond);
  CHECK(c.versions_bytes() == 0);
  CHECK(c.seen(c.at_1).error() == Error::snapshot_interrupted);
}

TEST_CASE("a snapshot outlives a failover") {
  Cluster c;
  c.open();
  c.exec({{Op::update, c.at_2, 21}});
  lose(c, 2);
  c.pass_time(50 * kMillisecond);
  CHECK(c.read(c.at_2) == 21);
  CHECK(*c.seen(c.at_2) == 20);
}

TEST_CASE("a snapshot without memory fails, and the writer goes on") {
  Cluster c;
  c.open();
  c.worker(1).replicas().versions().set_budget(10);
  CHECK(c.exec({{Op::update, c.at_1, 11}}).head.error == Error::ok);
  CHECK(c.seen(c.at_1).error() == Error::snapshot_too_old);
}

TEST_CASE("calls for a snapshot that are out of order or malformed get an error") {
  Cluster c;
  c.view = c.catalog().view;
  CHECK(c.seen(c.at_1).error() == Error::snapshot_interrupted);
  CHECK(c.error_of(1, {SnapshotStep::propose, 0, c.view}) == Error::bad_message);
  c.open();
  CHECK(c.error_of(1, {SnapshotStep::read, kName, c.table_id}) == Error::bad_message);
  CHECK(c.error_of(1, {SnapshotStep::read, kName, c.table_id}, Bytes("\1\0x", 3)) == Error::bad_row_image);
  CHECK(c.error_of(1, {SnapshotStep::read, kName, 999}) == Error::snapshot_table_changed);
  CHECK(c.error_of(1, {SnapshotStep::read, kEpoch, 999}) == Error::bad_message);
  for (const int unknown : {1, 2, 4, 11})
    CHECK(c.error_of(1, {static_cast<SnapshotStep>(unknown), 0, 0}) == Error::bad_message);
}

TEST_CASE("no snapshot opens while a writer knows of a view that the node lacks") {
  Cluster c;
  const View view = c.catalog().view;
  meta::AlterTable rename;
  rename.table = "t";
  rename.change = meta::AlterTable::Change::rename_table;
  rename.new_name = "u";
  REQUIRE(c.run(rename).error == Error::ok);
  const std::string key = c.key(c.at_1), image = c.image(c.at_1, 1);
  Writer write;
  write.put(wire::Execute{1, wire::kBegin | wire::kCommit | wire::kWithView, 0, 1, c.new_number()});
  write.put(wire::Operation{Op::write, 0, static_cast<std::uint16_t>(key.size()),
                            static_cast<std::uint32_t>(image.size()), c.table_id, c.shape.hash(key)});
  write.raw(key + image);
  write.u64(c.catalog().view);
  c.deliver(1, wire::Type::execute, write.view());
  REQUIRE(c.read(c.at_1) == 1);
  CHECK(c.propose(1, view) == Error::not_ready);
  c.spread();
  CHECK(c.propose(1, c.catalog().view) == Error::ok);
}

}  // namespace ndb::txn_test::snapshots
