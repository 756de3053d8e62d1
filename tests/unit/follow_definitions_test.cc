// Merging changes of a definition, and following events against a catalog, with a crash after any order.
#include <catch2/catch.hpp>

#include "follow/definitions.h"
#include "follow/without_events.h"
#include "text/table.h"
#include "unit/meta_story.h"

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
  return with_identities(t, ids);
}

std::string columns_in(const meta::Table& t) {
  std::string all;
  for (const meta::Column& c : t.columns) all += (all.empty() ? "" : " ") + c.name;
  return all;
}

struct Follower {
  meta::test::Story story = meta::test::small_cluster();
  Status stored;
  int orders = 0;

  void carry_out(const Order& order) {
    orders++;
    const meta::Table* t = order.keys.empty() ? nullptr : story.c.table(order.keys[0].second);
    if (order.command == "ndb create table") story.ok(*text::parse_table(order.bulk, true));
    if (order.command == "ndb alter table") {
      meta::AlterTable x = *text::parse_change(order.bulk, *t);
      x.table = t->name;
      story.ok(x);
    }
    if (order.command == "ndb drop table") story.ok(meta::DropTable{t->name});
  }

  // Each order is followed by a crash, which keeps only what was saved before it.
  void follow(const std::vector<feed::Event>& events, bool exact = true) {
    for (bool crashed = true; std::exchange(crashed, false);) {
      REQUIRE(orders < 50);
      Target target{.options = {}, .source = 7, .catalog = std::make_shared<meta::Catalog>(story.c), .status = stored};
      Definitions definitions(target, exact, {}, false);
      for (const feed::Event& e : events) REQUIRE(!definitions.take(e, false));
      REQUIRE(!definitions.open());
      const Result<Order> order = definitions.next();
      REQUIRE(order.ok());
      stored = target.status;
      if (*order) carry_out(*order), crashed = true;
    }
  }
};

std::vector<feed::Event> events_of(const std::vector<TableState>& states) {
  std::vector<feed::Event> events;
  for (std::size_t i = 0; i < states.size(); i++) {
    feed::Event& e = events.emplace_back();
    e.number = e.epoch = i + 1;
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
  Follower f;
  f.story.ok(meta::RaiseLevel{meta::kLevelWithJournal - 1});
  const auto events =
      events_of({state_of("id=1 a=2 b=3"), state_of("id=1 z=2 b=3"), state_of("id=1 z=2 a=3"), state_of("id=1 b=2 a=3"),
                 state_of("id=1 b=2 a=3 z=4"), state_of("id=1 b=2 a=3 z=4", "u")});
  f.follow(events);
  CHECK(f.orders == 6);
  CHECK(columns_in(*f.story.c.table("u")) == "id b a z");
  f.follow(events);
  CHECK(f.orders == 6);
}

TEST_CASE("without events, columns are known by their places, and a dropped table stays") {
  Follower f;
  f.story.ok(meta::RaiseLevel{meta::kLevelWithJournal - 1});
  f.follow({event_of_line(1, *state_of("id=1 a=2 b=3").table, nullptr)}, false);
  feed::Event drop;
  drop.before = state_of("id=1", "u");
  f.follow({event_of_line(2, *state_of("id=1 b=2 a=3 c=4", "u").table, nullptr), drop}, false);
  CHECK(columns_in(*f.story.c.table("u")) == "id b a c");
  CHECK(f.story.c.table("t") == nullptr);
}
