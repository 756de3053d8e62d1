// The definitions that a reader of the feed gets.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "feed/batch.h"
#include "feed/batch_builder.h"
#include "store/change.h"

using namespace ndb;

TEST_CASE("a reader that lags learns the default of a rebuild before the one that has replaced it") {
  meta::Table old;
  old.id = 1;
  old.name = "t";
  old.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false}};
  old.primary_key = {0};
  meta::Table rebuilt = old;
  rebuilt.id = 2;
  rebuilt.since = 5;
  rebuilt.former = meta::Definition(old);
  rebuilt.columns.push_back({.name = "x", .type = meta::Type::integer, .nullable = false, .default_value = "1"});
  meta::Table later = rebuilt;
  later.columns[1].default_value = GENERATE(std::optional<std::string>("2"), std::optional<std::string>());

  feed::BatchBuilder builder({}, {old});
  builder.follow(meta::Tables({rebuilt}), 6);
  builder.follow(meta::Tables({later}), 7);
  feed::Batch batch;
  batch.after = 3;
  batch.epoch = 8;
  REQUIRE(!builder.build({}, &batch));
  std::vector<std::optional<std::string>> defaults;
  for (const feed::Change& c : batch.changes) {
    if (c.table->definition->id == 2) defaults.push_back(c.table->definition->columns[1].default_value);
  }
  REQUIRE(defaults.size() >= 2);
  CHECK(defaults.front() == "1");
  CHECK(defaults.back() == later.columns[1].default_value);
}

namespace {

meta::Table table(TableId id, std::string name) {
  meta::Table t;
  t.id = id;
  t.name = std::move(name);
  t.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false}};
  t.primary_key = {0};
  return t;
}

// The definitions in the batch of these epochs: "t=1 u=2 ".
std::string defined(feed::BatchBuilder& builder, Epoch after, Epoch upto) {
  feed::Batch batch;
  batch.after = after;
  batch.epoch = upto;
  REQUIRE(!builder.build({}, &batch));
  std::string all;
  for (const feed::Change& c : batch.changes) {
    const meta::Table& t = *c.table->definition;
    if (c.operation == feed::Operation::define) all += t.name + "=" + std::to_string(t.id) + " ";
  }
  return all;
}

}  // namespace

TEST_CASE("a reader that lags renames the former version of a rebuilt table before another table takes its name") {
  meta::Table rebuilt = table(3, "old");
  rebuilt.since = 7;
  rebuilt.former = meta::Definition(table(1, "t"));
  feed::BatchBuilder builder({}, {table(1, "t"), table(2, "fresh")});
  builder.follow(meta::Tables({table(2, "t"), rebuilt}), 8);
  CHECK(defined(builder, 3, 4) == "old=1 ");
}

TEST_CASE("a reader that lags ends with the table that has a name now, not with one that had it and is gone") {
  feed::BatchBuilder builder({}, {table(1, "t")});
  builder.follow(meta::Tables({table(1, "t"), table(3, "fresh")}), 5);
  builder.follow(meta::Tables({table(3, "fresh"), table(4, "t")}), 6);
  builder.follow(meta::Tables({table(3, "t")}), 7);
  CHECK(defined(builder, 3, 8) == "t=4 t=3 ");
}

namespace {

// Tables that are created, dropped, truncated, renamed, rebuilt and written: one of these in each epoch.
struct Story {
  std::vector<std::map<TableId, meta::Table>> catalogs{{{1, table(1, "a")}, {2, table(2, "b")}}};  // after each epoch
  std::map<Epoch, TableId> writes;
  std::map<TableId, TableId> successor;
  std::string text;

  explicit Story(Prng& random) {
    for (Epoch e = 1; e <= 10; e++) {
      auto tables = catalogs.back();
      const std::string name(1, static_cast<char>('a' + random.below(3)));
      const bool free = std::ranges::none_of(tables, [&](const auto& t) { return t.second.name == name; });
      const auto id = static_cast<TableId>(e + 2);
      const auto what = tables.empty() ? 0 : random.below(6);
      const meta::Table old =
          what == 0 ? table(0, "") : std::next(tables.begin(), std::ptrdiff_t(random.below(tables.size())))->second;
      if (what >= 2 && what <= 4) tables.erase(old.id);
      if (what == 0 && free) tables[id] = table(id, name);
      if (what == 1 && free) tables[old.id].name = name;
      if (what == 3 || what == 4) tables[id] = table(id, old.name);
      if (what == 4) tables[id].since = e, tables[id].former = meta::Definition(old), successor[old.id] = id;
      for (const auto& [n, t] : tables) text += t.name + "=" + std::to_string(n) + (t.former ? "' " : " ");
      if (!tables.empty() && what != 4)
        writes[e] = std::next(tables.begin(), std::ptrdiff_t(random.below(tables.size())))->first;
      text += "| ";
      catalogs.push_back(std::move(tables));
    }
  }
  bool survives(TableId id) const {
    return successor.contains(id) ? survives(successor.at(id)) : catalogs.back().contains(id);
  }
  meta::Tables tables(Epoch e) const {
    meta::Tables all;
    for (const auto& [id, t] : catalogs[e]) all.put(t);
    return all;
  }
  std::string entries(Epoch after, Epoch upto) const {
    Writer image, change, all;
    store::RowShape::make(table(1, "a"))->encode(std::vector{store::Value::of_int(1)}, image);
    change.put(store::Change{store::ChangeKind::put, 0, 0, static_cast<std::uint32_t>(image.size()), 0});
    change.raw(image.view());
    for (const auto& [e, id] : writes) {
      if (e > after && e <= upto) feed::put_entry(all, {.table = id, .epoch = e}, change.view());
    }
    return std::string(all.view());
  }
};

}  // namespace

TEST_CASE("however a reader lags, one who goes by names gets every change of the tables that remain") {
  for (std::uint64_t seed = 1; seed <= 20000; seed++) {
    Prng random(seed);
    const Story story(random);
    const Epoch last = story.catalogs.size() - 1;
    feed::BatchBuilder builder({}, {});
    builder.follow(story.tables(0), 0);
    std::map<std::string, TableId> holder;
    std::set<Epoch> delivered;
    std::string told;
    feed::Batch batch;
    for (Epoch seen = 0; batch.epoch <= last;) {
      batch.after = batch.epoch;
      batch.epoch += 1 + random.below(2);
      seen = std::min(last, std::max(seen + random.below(4), batch.epoch));
      builder.follow(story.tables(seen), std::max(seen, batch.epoch));
      const std::string entries = story.entries(batch.after, batch.epoch);
      REQUIRE(!builder.build(entries, &batch));
      told += fmt::format("| {} of {}: ", batch.epoch, seen);
      for (const feed::Change& c : batch.changes) {
        const meta::Table& t = *c.table->definition;
        if (c.repeated || c.table->shadowed) continue;
        if (c.operation == feed::Operation::define) holder[t.name] = t.id, told += fmt::format("{}={} ", t.name, t.id);
        if (c.operation < feed::Operation::define && holder[t.name] == t.id) delivered.insert(c.epoch);
      }
    }
    INFO("seed " << seed << ": " << story.text << "\n" << told);
    for (const auto& [e, id] : story.writes) REQUIRE((delivered.contains(e) || !story.survives(id)));
    for (const auto& [id, t] : story.catalogs.back()) REQUIRE(holder[t.name] == id);
  }
}
