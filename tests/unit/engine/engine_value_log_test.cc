// Remnants, the cache of rows, and the value log beneath a fragment.
#include <catch2/catch.hpp>
#include <map>

#include "base/prng.h"
#include "engine/cursor.h"
#include "sim/memory_data_files.h"

using namespace ndb;
using namespace ndb::store;

namespace {

// The key, a fixed and a variable column that stay in memory, the same that do not, and two that were added later.
meta::Table mixed_table(bool variable_key) {
  using meta::Type;
  meta::Table t;
  t.columns = {{.name = "id", .type = variable_key ? Type::varbinary : Type::binary, .length = 8, .nullable = false},
               {.name = "cold_fixed", .type = Type::binary, .length = 100},
               {.name = "warm_fixed", .type = Type::uinteger},
               {.name = "cold_text", .type = Type::varbinary, .length = 300},
               {.name = "warm_text", .type = Type::varbinary, .length = 20},
               {.name = "cold_added", .type = Type::ubigint},
               {.name = "warm_added", .type = Type::varbinary, .length = 20}};
  t.primary_key = {0};
  t.added = 2;
  return t;
}
const ColumnSet kColdColumns = ColumnSet().set(1).set(3).set(5);

struct LoggedRows {
  static constexpr std::uint32_t kSegment = 2048, kPlaces = 64;
  Prng prng{7};
  sim::MemoryDataFiles files;
  ValueLog log;
  Memory memory{64u << 20};
  Slab slab{memory};
  VersionPool versions{1u << 20};
  RowShape shape;
  Fragment rows;
  Time now = kSecond;

  explicit LoggedRows(bool variable_key = false)
      : shape(*RowShape::make(mixed_table(variable_key))), rows(slab, memory, shape) {
    log.attach(files, {.segment_bytes = kSegment, .cache_bytes = 2000, .backlog_segments = 8});
    const FileSpec file{1, 1, std::uint64_t{kSegment} * kPlaces};
    log.set_files({&file, 1});
    log.start();
    rows.place(log, {1, 0}, {1, kColdColumns});
    settle_device();
  }
  void settle_device() {
    do {
      log.submit(now += kMillisecond);
      while (files.pending() != 0) files.complete_one(prng);
      log.collect(now);
      log.submit(now);
    } while (files.pending() != 0);
  }
  std::string image(std::uint64_t id, std::uint64_t value) const {
    const std::string key = std::to_string(10000000 + id), fixed(100, static_cast<char>('a' + value % 26));
    const std::string text(value * 31 % 300, 'x'), warm = std::to_string(value % 1000);
    const Value values[] = {
        Value::of_bytes(key),  value % 5 == 0 ? Value::null() : Value::of_bytes(fixed), Value::of_uint(value % 100),
        Value::of_bytes(text), value % 3 == 0 ? Value::null() : Value::of_bytes(warm),  Value::of_uint(value),
        Value::of_bytes(warm)};
    Writer w;
    REQUIRE(shape.encode(values, w) == Error::ok);
    return std::string(w.view());
  }
  RowRef find(std::uint64_t id) const {
    KeyBuffer buffer;
    const std::string any = image(id, 1);
    return rows.find(shape.key_of(any, buffer), shape.hash_of_image(any));
  }
  void put(std::uint64_t id, std::uint64_t value) {
    KeyBuffer buffer;
    const std::string whole = image(id, value);
    REQUIRE(rows.put(shape.key_of(whole, buffer), shape.hash_of_image(whole), whole, value) == Error::ok);
  }
  std::string read(std::uint64_t id) {
    Pins pins;
    if (rows.whole(find(id), pins, Demand::by_key).empty()) settle_device();
    return std::string(rows.whole(find(id), pins, Demand::by_key));
  }
  void fill(std::uint64_t count, std::uint64_t value) {
    for (std::uint64_t id = 0; id < count; id++) put(id, value);
    settle_device();
  }
  std::uint64_t free_places() const { return log.places().room(1).free; }
};

}  // namespace

TEST_CASE("a hollow image has the columns that stay in memory") {
  const LoggedRows t(GENERATE(false, true));
  const RemnantLayout layout(t.shape, kColdColumns);
  Writer remnant, hollow;
  for (std::uint64_t value = 0; value < 30; value++) {
    const std::string image = t.image(value, value);
    layout.pack(image, remnant);
    CHECK(remnant.size() < 60);
    REQUIRE(layout.unpack(remnant.view(), hollow));
    REQUIRE(t.shape.valid_image(hollow.view()));
    for (std::uint16_t c = 0; c < 7; c++) {
      CHECK(t.shape.is_null(hollow.view(), c) == t.shape.is_null(image, c));
      if (!kColdColumns[c]) CHECK(t.shape.stored(hollow.view(), c) == t.shape.stored(image, c));
    }
    CHECK_FALSE(layout.unpack(remnant.view().substr(0, remnant.size() - 1), hollow));
  }
}

TEST_CASE("a locator holds the largest address") {
  const Locator at{UINT64_MAX - 1, Locator::kSegmentsMax - 1, Locator::kOffsetsMax - Locator::kAlignment, 30000};
  std::string remnant(20, 'k');
  at.put(remnant.data(), remnant.size());
  CHECK(Locator::in(remnant) == at);
  CHECK(remnant.starts_with("kkkkk"));
}

TEST_CASE("a row with a key of 8 bytes and a value on disk takes a slot of 40 bytes") {
  meta::Table table;
  table.columns = {{.name = "id", .type = meta::Type::ubigint, .nullable = false},
                   {.name = "v", .type = meta::Type::varbinary, .length = 1000}};
  table.primary_key = {0};
  const RowShape shape = *RowShape::make(table);
  Writer image, remnant;
  const std::string value(1000, 'v');
  REQUIRE(shape.encode(std::vector{Value::of_uint(1), Value::of_bytes(value)}, image) == Error::ok);
  RemnantLayout(shape, ColumnSet().set(1)).pack(image.view(), remnant);
  CHECK(Slab::rounded(sizeof(Row) + remnant.size()) == 40);
}

TEST_CASE("a fragment with remnants has the rows and the checksum of one in memory, whatever its placement") {
  LoggedRows t(GENERATE(false, true));
  std::map<std::uint64_t, std::uint64_t> model;
  for (std::uint64_t step = 1; step <= 1500; step++) {
    const std::uint64_t id = t.prng.below(40);
    if (t.prng.chance(0.2)) {
      if (model.erase(id) != 0) t.rows.remove_ref(t.find(id));
    } else {
      t.put(id, model[id] = step);
    }
    if (step % 7 == 0) t.settle_device();
    if (step % 200 == 0) t.rows.place(t.log, {1, 0}, step % 400 == 0 ? Placement{1, ColumnSet().set(3)} : Placement{});
    Pins pins;
    if (const RowRef ref = t.find(t.prng.below(40)); ref != 0) t.rows.settle(ref, pins, true);
  }
  std::uint64_t checksum = 0;
  for (const auto& [id, value] : model) {
    CHECK(t.read(id) == t.image(id, value));
    checksum += block_hash(t.image(id, value));
  }
  CHECK(t.rows.checksum() == checksum);
  while (t.rows.drop_some()) {
  }
  t.settle_device();
  CHECK(t.log.live_bytes() == 0);
  CHECK(t.free_places() == LoggedRows::kPlaces);
}

TEST_CASE("a place that a checkpoint refers to is spared until that checkpoint is removed") {
  LoggedRows t;
  t.fill(50, 1);
  const std::uint32_t segment = Locator::in(t.rows.row(t.find(0))->view()).segment;
  const std::uint64_t serial = t.log.begin_checkpoint();
  CHECK(t.log.note_saved(segment));
  CHECK_FALSE(t.log.note_saved(segment));
  for (std::uint64_t id = 0; id < 50; id++) t.rows.remove_ref(t.find(id));
  t.settle_device();
  t.log.forget_before(serial);
  t.settle_device();
  CHECK(t.free_places() == LoggedRows::kPlaces - 1);
  t.log.forget_before(t.log.begin_checkpoint());
  t.settle_device();
  CHECK(t.free_places() == LoggedRows::kPlaces);
}

TEST_CASE("a cursor reads the images that its rows had, from data files") {
  LoggedRows t;
  t.fill(50, 1);
  HashCursor cursor(t.rows, 0);
  cursor.hold(t.versions);
  for (std::uint64_t value = 2; value < 12; value++) t.fill(50, value);
  CursorRows part;
  std::size_t found = 0, waits = 0;
  while (cursor.position() != kScanEnd && waits < 100) {
    const bool ready = cursor.next(10, part);
    for (const Cursor::Found& row : part.found) found += t.shape.get(row.image, 5).u == 1;
    if (ready) continue;
    waits++;
    const Pins pins = std::move(t.log.pins());
    t.settle_device();
    REQUIRE(cursor.next(10, part));
    for (const Cursor::Found& row : part.found) found += t.shape.get(row.image, 5).u == 1;
  }
  CHECK(found == 50);
  CHECK(waits > 0);
}

TEST_CASE("a damaged image is never returned, and only the right one repairs it") {
  LoggedRows t;
  t.fill(50, 1);
  t.files.damage(t.prng, 1);
  Pins pins;
  CHECK(t.rows.whole(t.find(0), pins, Demand::by_key).empty());
  t.settle_device();
  CHECK(pins.waiting());
  CachedRow* row = t.log.take_damaged_row();
  REQUIRE(row != nullptr);
  CHECK_FALSE(ValueLog::accept(*row, t.image(1, 1)));
  SECTION("repaired") {
    CHECK(ValueLog::accept(*row, t.image(0, 1)));
    CHECK(t.read(0) == t.image(0, 1));
  }
  SECTION("given up") {
    ValueLog::give_up(*row);
    CHECK(pins.failure() == Error::row_damaged);
  }
  CHECK_FALSE(pins.waiting());
}

TEST_CASE("a log whose device does not write refuses writers, and keeps their rows") {
  LoggedRows t;
  for (std::uint64_t id = 0; id < 150; id++) t.put(id, 1);
  t.log.submit(t.now);
  CHECK(t.log.admit(1, 0) == Error::disk_overloaded);
  CHECK(t.log.admit(1, 1u << 20) == Error::tablespace_full);
  CHECK(t.log.stall(t.now + kSecond) != 0);
  t.files.break_writes();
  t.settle_device();
  CHECK(t.log.failure());
  CHECK(t.read(0) == t.image(0, 1));
}

TEST_CASE("the cache keeps pinned rows and rows in use, and a scan displaces neither") {
  constexpr std::uint16_t kBytes = 1000;
  RowCache cache;
  cache.set_budget(16 * (sizeof(CachedRow) + kBytes));
  const auto at = [](std::uint32_t n) { return Locator{n, n, 0, kBytes}; };
  Pins pins;
  pins.add(cache.add(at(0), {}, Demand::in_bulk));
  CachedRow& hot = cache.add(at(1), {}, Demand::by_key);
  hot.served = true;
  for (std::uint32_t n = 2; n < 200; n++) {
    cache.use(hot, Demand::by_key);
    cache.add(at(n), {}, n < 100 ? Demand::by_key : Demand::in_bulk);
    cache.trim();
    REQUIRE(cache.used_bytes() <= cache.budget_bytes());
  }
  for (const std::uint32_t n : {0u, 1u, 99u, 199u}) CHECK(cache.find(at(n)) != nullptr);
  for (const std::uint32_t n : {2u, 100u}) CHECK(cache.find(at(n)) == nullptr);
}

TEST_CASE("a lost data file is noticed, however long the recovery takes to reach its rows") {
  Prng prng(1);
  sim::MemoryDataFiles files;
  ValueLog log;
  log.attach(files, {.segment_bytes = 2048});
  const FileSpec file{1, 1, std::uint64_t{64} * 2048};
  log.set_files({&file, 1});
  log.submit(kSecond);
  while (files.pending() != 0) files.complete_one(prng);
  log.collect(kSecond);
  CHECK(log.segments()[log.restore(1, file.id, 0, 100, 0)].state == ValueLog::Segment::State::missing);
  log.start();
  log.submit(2 * kSecond);
  CHECK(files.pending() == 1);
}
