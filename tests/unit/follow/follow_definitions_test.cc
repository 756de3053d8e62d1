// Merging changes of a definition, and following events against a catalog, with a crash after any order.
#include <catch2/catch.hpp>

#include "follow/definitions.h"
#include "meta/names.h"
#include "text/table.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::follow;

namespace {

// "id=1 a=2": the columns with their identities.
TableState state_of(const std::string& columns, const std::string& name = "t") {
  meta::Table t;
  t.id = 50;
  t.name = name;
  t.primary_key = {0};
  std::vector<std::uint64_t> ids;
  for (const auto& word : split_words(columns, " ")) {
    t.columns.push_back({.name = std::string(word.substr(0, word.find('='))), .nullable = !ids.empty()});
    ids.push_back(static_cast<std::uint64_t>(word.back() - '0'));
  }
  return {meta::Definition(t), {1, ids}};
}

std::string columns_in(const meta::Table& t) {
  std::string all;
  for (const meta::Column& c : t.columns) all += (all.empty() ? "" : " ") + c.name;
  return all;
}

struct Follower {
  meta::test::Story story = meta::test::small_cluster();
  Options options;
  Source source{7};
  Status stored;
  std::optional<Conflict> conflict;
  int orders = 0;

  Follower() { story.ok(meta::RaiseLevel{meta::kNewestLevel}); }

  void carry_out(const Order& order, const text::Keys& from) {
    orders++;
    meta::Command command;
    const meta::Table* t = order.keys.empty() ? nullptr : story.c.table(order.keys[0].second);
    const auto table = [&]() -> const meta::Table& {
      NDB_CHECK(t != nullptr);
      return *t;
    };
    if (order.command == "ndb create table") command.body = *text::parse_table(order.bulk, true);
    if (order.command == "ndb alter table") command.body = *text::parse_change(order.bulk, table());
    if (order.command == "ndb drop table") command.body = meta::DropTable{table().name};
    const auto database = [&] {
      return meta::Database{order.keys[0].second, meta::collation_named(order.keys[1].second)->collation};
    };
    if (order.command == "ndb create database") command.body = meta::CreateDatabase{database()};
    if (order.command == "ndb alter database") command.body = meta::AlterDatabase{database()};
    if (!from.empty())
      command.provenance = *text::parse_provenance(from[0].second, from.size() > 1 ? from[1].second : "");
    REQUIRE(story.apply(command).changed);
  }

  Target start() const {
    Target target{.options = options, .source = source, .catalog = std::make_shared<meta::Catalog>(story.c)};
    target.status = stored;
    client::JournalReader reader(true);
    for (const auto& [number, event] : story.c.journal.events) {
      Reader r(*event);
      decode(r, &reader.events().emplace_back());
    }
    target.histories.update(story.c, reader);
    return target;
  }

  // Each order is followed by a crash, which keeps only what was saved before it.
  void follow(const std::vector<feed::Event>& events) {
    for (bool crashed = true; std::exchange(crashed, false);) {
      REQUIRE(orders < 50);
      Target target = start();
      Definitions definitions(target);
      for (const feed::Event& e : events) REQUIRE(!definitions.take(e));
      REQUIRE(!definitions.open());
      const Result<Order> order = definitions.next();
      conflict = target.conflict;
      if (conflict) return;
      REQUIRE(order.ok());
      stored = target.status;
      crashed = static_cast<bool>(*order);
      if (crashed) carry_out(*order, definitions.provenance(*order));
    }
  }

  void rename(const std::string& from, const std::string& to) {
    carry_out(rename_order(*story.c.table(from), *state_of("id=1", to).table), {});
  }
};

Follower with_events(Options options = {}) {
  Follower f;
  f.options = options;
  f.source.has_events = true;
  return f;
}

std::vector<feed::Event> events_of(const std::vector<TableState>& states) {
  std::vector<feed::Event> events;
  for (std::size_t i = 0; i < states.size(); i++) {
    feed::Event& e = events.emplace_back();
    e.newest_number = e.number = e.epoch = i + 1;
    e.newest = e.after = states[i];
    if (i > 0) e.before = states[i - 1];
  }
  return events;
}

}  // namespace

TEST_CASE("a merge keeps both changes, and the second where they meet") {
  const TableState base = state_of("id=1 a=2 b=3");
  const auto merge = [&](const char* here, const char* there) {
    return columns_in(*merged(state_of(here), base, state_of(there)).table);
  };
  CHECK(merge("id=1 x=2 b=3", "id=1 a=2") == "id x");
  CHECK(merge("id=1 x=2 b=3", "id=1 y=2 b=3") == "id y b");
  CHECK(merge("id=1 a=2 b=3 c=4", "id=1 b=2 a=3 d=5") == "id b a d c");
  CHECK(merge("id=1 c=2 b=3", "id=1 a=2 b=3 c=5") == "id c b c_2");
}

TEST_CASE("columns that both clusters add match by name, but not one that is dropped and added again") {
  const TableState base = state_of("id=1 a=2"), here = state_of("id=1 a=2 c=4");
  CHECK(same_content(here, aligned(state_of("id=1 c=5 a=2"), base, here, base)));
  CHECK_FALSE(same_content(here, aligned(state_of("id=1 a=6 c=5"), base, here, base)));
}

TEST_CASE("each event is applied once, whenever the applier crashes") {
  Follower f = with_events();
  auto events = events_of({state_of("id=1 a=2 b=3"), state_of("id=1 z=2 b=3"), state_of("id=1 z=2 a=3"),
                           state_of("id=1 b=2 a=3"), state_of("id=1 b=2 a=3 z=4"), state_of("id=1 b=2 a=3 z=4", "u")});
  meta::Table emptied = *events.back().after.table;
  emptied.id++;
  feed::Event truncation = events.back();
  truncation.number = truncation.epoch = 7;
  truncation.before = truncation.after;
  truncation.after.table = meta::Definition(emptied);
  events.push_back(truncation);
  f.follow(events);
  CHECK(f.orders == 7);
  CHECK(columns_in(*f.story.c.table("u")) == "id b a z");
  CHECK(f.story.c.journal.identity_of(*f.story.c.table("u")) == truncation.after.identity);
  f.follow(events);
  CHECK(f.orders == 7);
}

TEST_CASE("tables that two clusters create under one name are one table only if they were created alike") {
  Follower f = with_events({.two_way = true});
  const bool alike = GENERATE(false, true);
  f.story.ok(meta::CreateTable{*state_of(alike ? "id=1 a=2" : "id=1 b=2").table});
  const auto events = events_of({state_of("id=1 a=2")});
  if (!alike) {
    f.follow(events);
    REQUIRE(f.conflict);
    CHECK(f.orders == 0);
    CHECK(f.conflict->wanted->name.starts_with("t_"));
  }
  f.rename("t", "mine");
  f.follow(events);
  CHECK_FALSE(f.conflict);
  CHECK((f.story.c.table("t") == nullptr) == alike);
}

TEST_CASE(
    "the statements of a conflict give the source no name that a table there has, although its event is to come") {
  Follower f = with_events({.two_way = true});
  const auto events = events_of({state_of("id=1"), state_of("id=1 a=2")});
  f.follow({events[0]});
  f.rename("t", "n");
  f.follow(events);
  REQUIRE(f.conflict);
  CHECK(f.conflict->wanted->name == "n");
  f.source.names = {"t", "N"};
  f.follow(events);
  REQUIRE(f.conflict);
  CHECK(f.conflict->wanted->name.starts_with("n_"));
}

TEST_CASE("a database that was made for a table takes the collation with which the source creates it") {
  Follower f = with_events({.two_way = true});
  f.source.cluster = UINT64_MAX;  // so this cluster does not yield
  meta::Table t = *state_of("id=1").table;
  place(&t, "d", "t");
  auto events = events_of({by_names(t)});
  feed::Event& creation = events.emplace_back();
  creation.number = creation.epoch = 2;
  creation.database_after = meta::Database{"d", static_cast<meta::Collation>(1)};
  f.follow(events);
  CHECK(f.story.c.databases.find("d")->collation == creation.database_after->collation);
}

TEST_CASE("changes of a database that cross each other end with the collation that the source has taken from here") {
  Follower f = with_events({.two_way = true});
  f.source.cluster = UINT64_MAX;  // so this cluster does not yield
  const meta::Database own{"d"}, other{"d", static_cast<meta::Collation>(1)};
  f.story.ok(meta::CreateDatabase{own});
  std::vector<feed::Event> events(2);
  for (std::size_t i = 0; i < events.size(); i++) events[i].number = events[i].epoch = i + 1;
  events[0].database_before = events[1].database_after = own;
  events[0].database_after = events[1].database_before = other;
  events[1].origin = {f.story.c.cluster_id, f.story.c.journal.next - 1};
  f.follow(events);
  CHECK(f.story.c.databases.find("d")->collation == own.collation);
}

TEST_CASE("a restart does not bring back a database that this cluster has dropped") {
  Follower f = with_events({.two_way = true});
  feed::Event listed;
  listed.existing = true;
  listed.epoch = 1;
  listed.database_after = meta::Database{"d"};
  f.follow({listed});
  f.story.ok(meta::DropDatabase{"d"});
  f.follow({listed});
  CHECK(f.story.c.databases.find("d") == nullptr);
}

TEST_CASE("without events, columns are known by their places, and a dropped table stays") {
  Follower f;
  f.follow({event_of_line(1, *state_of("id=1 a=2 b=3").table, nullptr)});
  feed::Event drop;
  drop.before = state_of("id=1", "u");
  f.follow({event_of_line(2, *state_of("id=1 b=2 a=3 c=4", "u").table, nullptr), drop});
  CHECK(columns_in(*f.story.c.table("u")) == "id b a c");
  CHECK(f.story.c.table("t") == nullptr);
}
