// Scans that go on: through pauses, the death of nodes and moves of rows.
#include <catch2/catch.hpp>

#include <numeric>

#include "store/scan_cursor.h"
#include "unit/client/client_machine_world.h"

using namespace ndb;
using namespace ndb::test;
using client::ScanState;

namespace {

struct Reading : World {
  Reading() : World(with_catalog()), shape(*store::RowShape::make(*machine.catalog()->table(kTable))) {}

  std::string image(int k) const {
    Writer w;
    const store::Value v = store::Value::of_int(k);
    REQUIRE(shape.encode(std::span(&v, 1), w) == Error::ok);
    return std::string(w.view());
  }
  // A batch as the fragment gives it: of the rows 0 .. 199 those that live there behind the position, at most so many.
  void answer(std::size_t most) {
    const Sent s = expect(wire::Type::scan);
    const auto q = load<wire::ScanRequest>(s.body.data());
    const auto& map = newest->table(kTable)->distribution.map;
    std::map<std::uint32_t, std::string> there;
    for (int k = 0; k < 200; k++) {
      const std::uint64_t hash = shape.hash_of_image(image(k));
      if (map[meta::bucket_of(hash)] != q.fragment) continue;
      if (!store::scan_has_passed(q.cursor, meta::index_hash(hash))) there[meta::index_hash(hash)] = image(k);
    }
    wire::ScanBatch b{};
    b.request = q.request;
    b.cursor = store::kScanEnd;
    b.view = newest->view;
    Writer images;
    for (const auto& [hash, image] : there) {
      if (b.rows == most) break;
      b.rows++;
      images.bytes32(image);
      b.cursor = b.rows == there.size() ? store::kScanEnd : std::uint64_t{hash} + 1;
    }
    Writer w;
    const auto at = wire::begin_message(w, wire::Type::scan_batch, 0, 0);
    w.put(b);
    w.raw(images.view());
    wire::end_message(w, at);
    frame_on(s.link, w.view());
    carry_out();
  }
  void read(client::ScanHandle s) {  // all that has arrived
    Bytes rows;
    std::uint32_t count = 0;
    while (machine.scans().batch(s, &rows, &count)) {
      Reader r(rows);
      for (std::uint32_t i = 0; i < count; i++) given.push_back(static_cast<int>(shape.get(r.bytes32(), 0).i));
      machine.scans().drop(s);
    }
    machine.flush(now, out);
    carry_out();
  }
  client::ScanHandle open(client::ScanOptions o = {}) {
    const auto s = machine.scans().open(kTable, std::move(o));
    run(5 * kMillisecond);
    return s;
  }
  void read_to_the_end(client::ScanHandle s) {
    for (int i = 0; i < 200 && machine.scans().state(s) == ScanState::running; i++) {
      run(60 * kMillisecond);
      if (said(wire::Type::scan)) answer(50);
      read(s);
    }
    CHECK(machine.scans().state(s) == ScanState::finished);
    std::sort(given.begin(), given.end());
    std::vector<int> all(200);
    std::iota(all.begin(), all.end(), 0);
    CHECK(given == all);
  }
  void adopt(std::shared_ptr<meta::Catalog> c) {
    newest = std::move(c);
    machine.refresh();
    machine.flush(now, out);
    carry_out();
    give_catalog(expect(wire::Type::get_catalog), newest.get());
  }

  store::RowShape shape;
  std::shared_ptr<meta::Catalog> newest = two_nodes();
  std::vector<int> given;
};

}  // namespace

TEST_CASE("a scan waits for its reader as long as it takes, and keeps nothing at the nodes") {
  Reading w;
  const auto s = w.open();
  w.answer(30);
  w.answer(30);
  w.read(s);
  w.now += 600 * kSecond;
  w.run(20 * kMillisecond);
  w.read_to_the_end(s);
  w.machine.scans().close(s);
}

TEST_CASE("a scan goes on at another node when one dies") {
  Reading w;
  const auto s = w.open();
  w.answer(30);
  w.read(s);
  auto c = two_nodes(11);
  c->nodes[1].state = meta::NodeState::down;
  w.dead.insert(1);
  w.lose(1);
  w.adopt(c);
  w.read_to_the_end(s);
}

TEST_CASE("a scan gives each row once when rows move meanwhile") {
  const FragmentId fragments = GENERATE(as<FragmentId>{}, 4, 1, 3);
  Reading w;
  const auto s = w.open();
  w.answer(40);
  w.answer(25);
  w.read(s);
  CHECK(w.given.size() == 65);
  CHECK(w.said(wire::Type::scan));  // what the old places would answer now is of no use
  w.adopt(two_nodes(12, fragments));
  w.answer(10);
  w.read_to_the_end(s);
}

TEST_CASE("rows are counted again from the beginning when they move") {
  Reading w;
  client::ScanOptions o;
  o.count_only = true;
  const auto s = w.open(o);
  w.answer(40);
  w.adopt(two_nodes(12, 4));
  for (int i = 0; i < 100 && w.machine.scans().state(s) == ScanState::running; i++) {
    w.run(10 * kMillisecond);
    if (w.said(wire::Type::scan)) w.answer(50);
  }
  CHECK(w.machine.scans().rows(s) == 200);
}

TEST_CASE("a scan that nobody answers fails at its deadline") {
  Reading w;
  const auto s = w.open();
  w.answer(30);
  w.read(s);
  w.dead = {1, 2};
  w.lose(1);
  w.lose(2);
  w.run(29 * kSecond);
  CHECK(w.machine.scans().state(s) == ScanState::running);
  w.run(3 * kSecond);
  CHECK(w.machine.scans().state(s) == ScanState::failed);
  CHECK(is_temporary(w.machine.scans().error(s)));
}

TEST_CASE("a scan of a table that is not there fails when several catalogs lack it") {
  Reading w;
  const auto none = w.machine.scans().open(99, {});
  w.run(2 * kSecond);  // a node does not answer
  CHECK(w.machine.scans().state(none) == ScanState::running);
  for (int i = 0; i < 100 && w.machine.scans().state(none) == ScanState::running; i++) {
    w.run(20 * kMillisecond);
    while (w.said(wire::Type::get_catalog)) w.give_catalog(w.expect(wire::Type::get_catalog), nullptr);
  }
  CHECK(w.machine.scans().state(none) == ScanState::failed);
  CHECK(w.machine.scans().error(none) == Error::no_such_table);
}
