// However many fragments or records there are, a step of the recovery is short.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "base/work.h"
#include "sim/memory_disk.h"
#include "engine/recover.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;
using namespace ndb::store::testing;
using sim::MemoryDisk;

namespace {

constexpr std::uint32_t kMany = 2000;
constexpr std::uint64_t kFirstRow = 50;  // units of work for the first row of a fragment

struct Count : RecoverySink {
  std::uint32_t fragments = 0, rows = 0, applied = 0;
  void reset() override {}
  Failure fragment(const CheckpointFragment&, Bytes) override {
    fragments++;
    return {};
  }
  Failure row(const FragmentRef&, Sequence, Bytes) override {
    work::add(kFirstRow);
    rows++;
    return {};
  }
  Failure fragment_end(const FragmentRef&) override { return {}; }
  Failure created(const FragmentRef&) override { return {}; }
  Failure dropped(const FragmentRef&) override { return {}; }
  Failure state(const FragmentRef&, Bytes) override { return {}; }
  Failure apply(const FragmentRef&, Sequence, Epoch, Bytes) override {
    work::add(kFirstRow);
    applied++;
    return {};
  }
};

// Many tables with a row each.
struct Tables : CheckpointWriter::Source {
  Memory memory{64u << 20};
  Slab slab{memory};
  RowShape shape{shape_of(plain_table())};
  std::vector<std::unique_ptr<Fragment>> fragments;
  Fragment* next(CheckpointFragment* f, Writer&) override {
    if (fragments.size() == kMany) return nullptr;
    const auto n = static_cast<std::uint32_t>(fragments.size() + 1);
    char image[40] = {};
    save(image, n);
    const Bytes key(image, 8);
    fragments.push_back(std::make_unique<Fragment>(slab, memory, shape));
    REQUIRE(fragments.back()->put(key, key_hash(key), Bytes(image, 40), 1) == Error::ok);
    *f = {{n, 0}, 1, 0};
    return fragments.back().get();
  }
};

}  // namespace

TEST_CASE("recovery: no step does much, however many small fragments or records there are") {
  Tables tables;
  MemoryDisk disk(RedoLayout{4096 + (512 << 10), 4});
  disk.start(0, 0);
  RedoWriter redo(0, 7);
  CheckpointHead h;
  h.id = 1;
  h.from = redo.place();
  CheckpointWriter writer(h, tables);
  disk.begin_checkpoint(1);
  while (!writer.scanned()) disk.write_checkpoint(1, writer.step(64 << 10));
  disk.write_checkpoint(1, writer.end(1));
  disk.finish_checkpoint(1, 1);
  for (std::uint32_t n = 1; n <= kMany; n++) redo.record({n, 0}, 2, 1, "record");
  redo.complete(1);
  REQUIRE(disk.append(redo.take(0, 1)));
  disk.flush(2);
  for (MemoryDisk::Completion c; disk.complete(&c);) REQUIRE(c.status == 0);
  Prng prng(1);
  disk.crash(prng);

  Count count;
  Recovery r(disk, count, {1, true});
  std::uint64_t most = 0;
  for (bool more = true; more;) {
    const std::uint64_t before = work::meter.units;
    more = r.step(std::size_t{16} << 20) == Recovery::State::working;
    most = std::max(most, work::meter.units - before);
  }
  INFO(r.failure().text);
  REQUIRE(!r.failure());
  CHECK(count.fragments == kMany);
  CHECK(count.rows == kMany);
  CHECK(count.applied == kMany);
  CHECK(most <= Recovery::kStepUnits + kFirstRow);
}
