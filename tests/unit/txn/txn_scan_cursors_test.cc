// The cursors that a worker keeps for its clients: what they show, and when they go.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

using namespace ndb;
using namespace ndb::txn_test;

namespace {

// One node, whose first fragment has a thousand rows with the value 0.
struct CursorWorld : World {
  CursorWorld() : World({1}, {}, 1) {
    make_table();
    for (std::int32_t a = 0; keys.size() < 1000; a++) {
      if (fragment_of(a) == 0) keys.push_back(a);
    }
    write_all(0);
  }
  void write_all(std::int32_t b) {
    for (const std::int32_t a : keys) REQUIRE(exec({{wire::Op::write, a, b}}).head.error == Error::ok);
  }
  // Adds the values of a batch to `values`.
  Error scan(std::uint8_t use, std::uint16_t rows = 10) {
    wire::ScanRequest q{};
    q.table = table_id;
    q.view = catalog().table(table_id)->distribution.view;
    q.batch_rows = rows;
    q.cursor = position;
    q.cursor_use = use;
    wire::Message m;
    m.type = static_cast<std::uint16_t>(wire::Type::scan);
    m.body = Bytes(reinterpret_cast<const char*>(&q), sizeof q);
    others.clear();
    step(1, [&](txn::Worker& x) { x.on_message(m, kClientLink, 0); });
    pump();
    if (use == wire::kCloseCursor) return others.empty() ? Error::ok : Error::bad_message;
    Reader r(others.at(0).second);
    const auto head = r.get<wire::ScanBatch>();
    position = head.cursor;
    while (r.left() > 0) values.push_back(shape.get(r.bytes32(), 1).i);
    return head.error;
  }
  std::uint64_t versions_bytes() {
    pass_time(200 * kMillisecond);
    return worker(1).replicas().versions().used_bytes();
  }

  std::vector<std::int32_t> keys;
  std::vector<std::int64_t> values;
  std::uint64_t position = 0;
};

}  // namespace

TEST_CASE("a cursor shows the rows as they were, and goes with its last batch") {
  CursorWorld w;
  REQUIRE(w.scan(wire::kOpenCursor) == Error::ok);
  w.write_all(1);
  while (w.position != store::kScanEnd) REQUIRE(w.scan(wire::kContinueCursor, 100) == Error::ok);
  CHECK(w.values == std::vector<std::int64_t>(1000, 0));
  CHECK(w.versions_bytes() == 0);
}

TEST_CASE("a client that asks for no cursor reads the rows as they are") {
  CursorWorld w;
  REQUIRE(w.scan(wire::kNoCursor) == Error::ok);
  w.write_all(1);
  CHECK(w.versions_bytes() == 0);
  while (w.position != store::kScanEnd) REQUIRE(w.scan(wire::kNoCursor, 100) == Error::ok);
  CHECK(w.values.size() == 1000);
  CHECK(w.values.back() == 1);
}

TEST_CASE("an abandoned cursor is released") {
  CursorWorld w;
  REQUIRE(w.scan(wire::kOpenCursor) == Error::ok);
  w.write_all(1);
  CHECK(w.versions_bytes() > 0);
  SECTION("closed") { CHECK(w.scan(wire::kCloseCursor) == Error::ok); }
  SECTION("idle") { w.skip_time(limits::kScanCursorIdle); }
  SECTION("its link is lost") {
    w.step(1, [](txn::Worker& x) {
      x.client_down(kClientLink);
      x.client_up(kClientLink, kSession, 0);
    });
  }
  SECTION("asked for at another position") {
    w.position++;
    CHECK(w.scan(wire::kContinueCursor) == Error::scan_interrupted);
  }
  CHECK(w.versions_bytes() == 0);
  CHECK(w.scan(wire::kContinueCursor) == Error::scan_interrupted);
}

TEST_CASE("a cursor whose old versions find no memory fails, and no write does") {
  CursorWorld w;
  w.worker(1).replicas().versions().set_budget(10000);
  REQUIRE(w.scan(wire::kOpenCursor) == Error::ok);
  w.write_all(1);
  CHECK(w.scan(wire::kContinueCursor) == Error::scan_too_old);
  CHECK(is_temporary(Error::scan_too_old));
}
