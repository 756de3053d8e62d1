// Metadata files of releases that kept no digests: each is read by the rules of the program that used it last.
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "disk/sqlite_mirror.h"
#include "log/stored.h"
#include "meta/entry.h"
#include "unit/meta/meta_story.h"
#include "unit/os/os_world.h"

using namespace ndb;
using meta::Rules;

namespace {

// A cluster of an earlier release, and its metadata file.
struct Earlier {
  explicit Earlier(Rules r) : rules(r) {
    const meta::test::Story story;
    add(story.config_change(meta::test::image_of(1, {1, 2})));
    for (const NodeId id : {NodeId{1}, NodeId{2}}) add(meta::NodeJoins{id, id, "n"});
    add(meta::StartCluster{{1}});
    add(meta::NodeInSync{2, 1, 0});
  }
  void add(meta::CommandBody body) {
    const meta::Command command{{}, 0, std::move(body)};
    Writer w;
    encode(w, command);
    entries.push_back({entries.size() + 2, 1, 1, std::string(w.view())});
    apply(&catalog, entries.back().index, command, rules);
  }
  // Version 0.1 leaves the index where it is, and refuses the second table.
  void reorganise(bool with_epoch) {
    meta::Table t = meta::test::table_named("t");
    t.unique = {{"v", {1}, 0}};
    add(meta::CreateTable{t});
    add(meta::CreateGroups{{{2}}});
    add(meta::test::Story().reorganise("t"));
    add(meta::CreateTable{meta::test::table_named("second")});
    if (with_epoch) add(meta::EpochDurable{7, catalog.view});
  }
  void write(const meta::Catalog& mirror, const char* then) const {
    {
      os::SqliteLogStore store(path, [](std::uint64_t, int) {});
      REQUIRE_FALSE(store.open());
      store.append_now(entries);
    }
    os::SqliteFile file;
    REQUIRE_FALSE(file.open(path, 1000));
    REQUIRE(os::write_mirror(file, nullptr, mirror));
    REQUIRE(file.run("DROP TABLE digests; ALTER TABLE catalog ADD encoded BLOB"));
    REQUIRE(file.run(then));
  }
  // Before the first start, at it, and at the next.
  void check_that_it_is_read_right() const {
    const auto is_right = [&](const log::Store::State& s) {
      return digest_of({}, *look_at(s).expected, {}) == digest_of({}, catalog, {});
    };
    CHECK(is_right(*os::read_log_file(path)));
    for (int start = 0; start < 2; start++) {
      os::SqliteLogStore store(path, [](std::uint64_t, int) {});
      REQUIRE_FALSE(store.open());
      CHECK(is_right(store.load()));
    }
  }

  Rules rules;
  meta::Catalog catalog;
  std::vector<log::Entry> entries;
  os::TemporaryDirectory dir;
  std::string path = dir / os::kMetaFileName;
};

}  // namespace

TEST_CASE("a file that version 0.1 used last is read by its rules, even if its mirror lags", "[os]") {
  Earlier e(Rules::of_0_1);
  const meta::Catalog early = e.catalog;
  e.reorganise(false);
  REQUIRE(e.catalog.tables.size() == 2);
  e.write(GENERATE(true, false) ? e.catalog : early, "UPDATE catalog SET encoded = 'a catalog'");
  e.check_that_it_is_read_right();
}

TEST_CASE("the same entries are read by today's rules, and stay as they are, if a later release wrote them", "[os]") {
  Earlier e(Rules::by_level);
  e.reorganise(true);
  REQUIRE(e.catalog.tables.size() == 3);
  e.write(GENERATE(true, false) ? e.catalog : meta::Catalog(), "");
  e.check_that_it_is_read_right();
  const auto stored = os::read_log_file_as_is(e.path);
  CHECK(std::ranges::equal(stored->entries, e.entries, {}, &log::Entry::data, &log::Entry::data));
}

TEST_CASE("entries of version 0.1 are recognised after a later release has failed to start on them", "[os]") {
  Earlier e(Rules::of_0_1);
  e.reorganise(true);
  e.write({}, "");
  e.check_that_it_is_read_right();
}

TEST_CASE("a table that version 0.4 refused for the name of a hidden table stays refused", "[os]") {
  Earlier e(Rules::of_0_4);
  e.add(meta::RaiseLevel{3});
  e.add(meta::CreateGroups{{{2}}});
  meta::Table t = meta::test::table_named("");
  while (t.name.size() < limits::kNameBytesMax) t.name += "é";
  t.fully_replicated = true;
  e.add(meta::CreateTable{t});
  REQUIRE(e.catalog.tables.empty());
  e.write(e.catalog, "");
  e.check_that_it_is_read_right();
}

TEST_CASE("a file whose tables no known rules explain is refused, and not taken for damaged", "[os]") {
  Earlier e(Rules::by_level);
  e.reorganise(true);
  e.write(e.catalog, "UPDATE tables SET fragments = fragments + 1");
  const Failure f = os::read_log_file(e.path).failure();
  CHECK_THAT(f.text, Catch::Contains("misreads the metadata log"));
  CHECK(!os::is_damage(f));
  CHECK_THAT(os::SqliteLogStore(e.path, {}).open().text, Catch::Contains("misreads the metadata log"));
  CHECK(os::read_log_file_as_is(e.path).ok());
}
