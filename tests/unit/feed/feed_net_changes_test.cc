// Merged and ordered rows, as a target with a unique key takes them.
#include <set>

#include <catch2/catch.hpp>

#include "sim/spill_memory.h"
#include "base/prng.h"
#include "feed/apply_order.h"
#include "feed/slicer.h"

using namespace ndb;

namespace {

// A table with a key and a unique column.
struct UniqueRows {
  using Rows = std::map<std::int64_t, std::int64_t>;

  UniqueRows() {
    meta::Table t;
    t.name = "t";
    t.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false}, {.name = "u"}};
    t.primary_key = {0};
    t.unique = {{"u", {1}}};
    table = {std::make_shared<const meta::Table>(t), *store::RowShape::make(t)};
  }

  static bool has(const Rows& rows, std::int64_t value) {
    return std::ranges::count(rows, value, &Rows::value_type::second) != 0;
  }
  std::string image(std::int64_t id) const {
    Writer w;
    if (source.contains(id))
      (void)table.shape.encode({{store::Value::of_int(id), store::Value::of_int(source.at(id))}}, w);
    return std::string(w.view());
  }

  // Without a value, it removes the row.
  void set(feed::NetChanges& changes, Epoch epoch, std::int64_t id, std::optional<std::int64_t> value) {
    if (value ? has(source, *value) : !source.contains(id)) return;
    const std::string before = image(id);
    source.erase(id);
    if (value) source[id] = *value;
    const std::string after = image(id);
    store::KeyBuffer buffer;
    feed::Change change{.table = &table, .after = after, .before = before};
    if (!before.empty()) change.operation = value ? feed::Operation::update : feed::Operation::remove;
    if (!value) change.removed_key = table.shape.key_of(before, buffer);
    changes.add(change, epoch);
  }

  // "D1 U2 I1 "
  std::string apply(feed::NetChanges& changes, feed::SpillSpace* space) {
    std::string steps;
    const Failure failure = apply_in_order(changes, space, [&](Bytes before, Bytes after) {
      const std::int64_t id = table.shape.get(before.empty() ? after : before, 0).i;
      if (!before.empty()) REQUIRE(target.at(id) == table.shape.get(before, 1).i);
      REQUIRE(target.erase(id) == (before.empty() ? 0 : 1));
      if (!after.empty()) {
        REQUIRE(!has(target, table.shape.get(after, 1).i));
        target[id] = table.shape.get(after, 1).i;
      }
      steps += (before.empty() ? "I" : after.empty() ? "D" : "U") + std::to_string(id) + " ";
      return Failure{};
    });
    REQUIRE(!failure);
    return steps;
  }

  feed::Table table;
  Rows source, target;
};

}  // namespace

TEST_CASE("an update is split only if another update takes its unique value") {
  UniqueRows rows;
  feed::NetChanges changes(nullptr);
  for (const int id : {256, 3, 2, 1}) rows.set(changes, 1, id, id);
  for (const auto& [id, value] : {std::pair{1, 10}, {2, 1}, {3, 30}, {4, 3}, {256, 9}, {256, 256}, {5, 5}})
    rows.set(changes, 2, id, value);
  rows.set(changes, 2, 5, {});
  CHECK(rows.apply(changes, nullptr) == "I1 I2 I3 I256 ");
  CHECK(rows.apply(changes, nullptr) == "D1 U2 U3 I4 I1 ");
  CHECK(changes.front() == nullptr);
}

TEST_CASE("random changes never break a unique key, and come in the same order with any memory") {
  std::set<std::string> orders;
  for (const std::size_t memory : {50UL, 5000UL, 5'000'000UL}) {
    simtest::SpillMemory space(memory);
    UniqueRows rows;
    feed::NetChanges changes(&space);
    Prng prng(1);
    for (Epoch step = 0; step < 6000; step++) {
      const auto id = static_cast<std::int64_t>(prng.between(1, 40)),
                 value = static_cast<std::int64_t>(prng.between(1, 50));
      rows.set(changes, step / 200, id, prng.chance(0.1) ? std::nullopt : std::optional(value));
    }
    CHECK(space.is_in_use() == (memory <= 5000));
    std::string order;
    while (changes.front() != nullptr) order += rows.apply(changes, &space);
    CHECK(rows.target == rows.source);
    CHECK(!space.is_in_use());
    orders.insert(order);
  }
  CHECK(orders.size() == 1);
}

TEST_CASE("an update without its before image cannot be ordered") {
  UniqueRows rows;
  rows.source[1] = 1;
  feed::NetChanges changes(nullptr);
  changes.add({.operation = feed::Operation::update, .table = &rows.table, .after = rows.image(1)}, 1);
  CHECK(apply_in_order(changes, nullptr, {}).error == Error::feed_gap);
}

TEST_CASE("a spool gives back records of any size, or none after a failure") {
  simtest::SpillMemory space(100'000);
  space.is_full = GENERATE(false, true);
  feed::Spool spool(&space);
  std::vector<std::string> written, read;
  for (const std::size_t size : {0UL, 65'530UL, 1UL, 300'000UL, 7UL, 70'000UL})
    spool.append_record(written.emplace_back(size, static_cast<char>(size)));
  feed::SpoolReader reader(spool);
  for (Bytes record; reader.take_record(&record);) read.emplace_back(record);
  CHECK(static_cast<bool>(space.failure()) == space.is_full);
  CHECK((space.is_full ? read.empty() : read == written));
}

TEST_CASE("each slice has all changes of its rows, in their order") {
  simtest::SpillMemory space(400);
  feed::Slicer slicer(space);
  for (std::uint64_t number = 0; number < 5; number++) {
    Writer changes, entry;
    for (std::uint64_t row = 0; row < 20; row++) changes.put(store::Change{store::ChangeKind::remove, 0, 0, 0, row});
    feed::put_entry(entry, {.number = number}, changes.view());
    slicer.add(entry.view());
  }
  for (std::uint64_t row = 0; row < 20; row++) {
    Writer slice;
    CHECK(slicer.take(&slice) == (row < 19));
    std::uint64_t number = 0;
    feed::EntryHead head;
    for (Bytes rest = slice.view(), change; next_entry(rest, &head, &change); number++) {
      CHECK(+head.number == number);
      CHECK(+load<store::Change>(change.data()).hash == row);
    }
    CHECK(number == 5);
  }
}
