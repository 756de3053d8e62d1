// Whatever a client sends to the workers of a node group: operations, rows, patches, filters, places in an index.
// Input: for each message a byte for its type and node, a byte for its length, and its body.
#include "base/check.h"

#define INFO(text)
#define CHECK(condition) NDB_CHECK(condition)
#define REQUIRE(condition) NDB_CHECK(condition)
#define REQUIRE_FALSE(condition) NDB_CHECK(!(condition))
#include "../unit/txn/txn_world.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr int kInputsPerWorld = 200;
  static std::unique_ptr<txn_test::World> world;
  if (static std::uint64_t inputs = 0; inputs++ % kInputsPerWorld == 0) {
    world = std::make_unique<txn_test::World>(std::vector<NodeId>{1, 2});
    world->make_table();
    meta::AlterTable index;
    index.table = "t";
    index.change = meta::AlterTable::Change::add_index;
    index.index.name = "b";
    index.index.parts = {{1}};
    world->must(index);
    for (std::int32_t a = 0; a < 8; a++) world->exec({{wire::Op::insert, a, a}});
    world->pass_time(100 * kMillisecond);
  }
  for (Bytes rest(reinterpret_cast<const char*>(data), size); rest.size() >= 2;) {
    const auto choice = static_cast<std::uint8_t>(rest[0]);
    const std::size_t kind = choice % (std::size(wire::kClientMessages) + 1);
    const wire::Message m{
        .type = static_cast<std::uint16_t>((kind == 0 ? wire::kInspect : wire::kClientMessages[kind - 1]).type),
        .body = rest.substr(2, static_cast<std::uint8_t>(rest[1]))};
    world->step(choice < 128 ? 1 : 2, [&](txn::Worker& w) { w.on_message(m, txn_test::kClientLink, 0); });
    world->pump();
    rest.remove_prefix(2 + m.body.size());
  }
  return 0;
}
