// The directories that reorganisations give to indexes, in the catalog.
#include "meta/apply/apply_rules.h"
#include "meta/automatic_directories.h"
#include "meta/disruption.h"
#include "meta/origin.h"
#include "meta/server_image.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace automatic_directories {

struct Indexed : Story {
  Indexed() : Story(small_cluster()) {
    ok(RaiseLevel{kNewestLevel});
    Table t = table_named("t");
    t.ordered = {{.name = "v", .parts = {{1}}}};
    ok(CreateTable{t});
  }
  const Table& table() const { return *c.table("t"); }
  const OrderedIndex& index() const { return table().ordered.at(0); }
  StartReorg request(bool adds) const {
    StartReorg x = reorganise("t");
    x.directories = {{table().id, index().id, adds}};
    return x;
  }
  void complete(std::uint64_t job) {
    for (int steps = 0; steps < 10 && c.jobs.at(job).alters(); steps++) ok(AdvanceAlteration{job, c.jobs.at(job).view});
  }
  void add() {
    const std::uint64_t job = ok(request(true)).ids.at(0);
    ok(ContinueReorg{job});
    complete(job + 1);
    ok(ContinueReorg{job});
    REQUIRE(index().automatic);
  }
};

TEST_CASE_METHOD(Indexed, "a reorganisation ends when its directory is filled, and changes no definition") {
  ok(CreateGroups{{{3, 4}}});
  const Table before = table();
  const std::uint64_t job = ok(request(true)).ids.at(0);
  finish(job);
  CHECK(c.jobs.at(job).active());
  ok(ContinueReorg{job});
  REQUIRE(directory_job(c) != nullptr);
  refused(Error::not_ready, ContinueReorg{job});
  CHECK(ok(request(true)).ids == std::vector{job});
  for (int steps = 0; steps < 10 && directory_job(c) != nullptr; steps++) {
    CHECK_FALSE(is_switching(*directory_job(c)));  // so no SQL server locks the table
    ok(AdvanceAlteration{job + 1, c.jobs.at(job + 1).view});
  }
  ok(ContinueReorg{job});
  CHECK(c.jobs.at(job).state == JobState::done);
  CHECK((index().automatic && !index().global && table().has_insert_rules()));
  CHECK(c.table(index().directory)->distribution.groups == table().distribution.groups);
  CHECK(same_definition(before, table()));
  CHECK((rules::as_defined(before) == rules::as_defined(table())));
}

TEST_CASE_METHOD(Indexed, "the removal of a directory waits for its users, and aborts none") {
  add();
  const TableId directory = index().directory;
  const std::uint64_t job = ok(request(false)).ids.at(0);
  const std::optional<Disruption> disruption = disruption_by({{}, 0, ContinueReorg{job}}, c);
  REQUIRE(disruption);
  CHECK((disruption->is_patient && !disruption->scope.allows_replays));
  CHECK(disruption->scope.tables == std::vector{directory});
  ok(ContinueReorg{job});
  CHECK(c.jobs.at(job).state == JobState::done);
  CHECK((c.tables.size() == 1 && !table().has_insert_rules()));
}

TEST_CASE_METHOD(Indexed, "a directory that cannot be filled is left out, and a cancel ends both jobs") {
  const std::uint64_t job = ok(request(true)).ids.at(0);
  ok(ContinueReorg{job});
  const bool cancels_all = GENERATE(false, true);
  ok(AbortReorg{cancels_all ? job : job + 1, Error::cancelled, "tired"});
  complete(job + 1);
  if (!cancels_all) ok(ContinueReorg{job});
  CHECK(c.jobs.at(job).state == (cancels_all ? JobState::rolled_back : JobState::done));
  CHECK_THAT(c.jobs.at(job).detail, Catch::Contains(cancels_all ? "tired" : "has got no directory"));
  CHECK((c.current_job() == nullptr && c.tables.size() == 1));
}

TEST_CASE_METHOD(Indexed, "an automatic directory stays through changes, unless the definition decides") {
  add();
  const TableId directory = index().directory;
  Table next = rules::as_defined(table());
  next.comment = "new";
  CHECK(ok(RedefineTable{next}).ids.empty());
  CHECK((index().automatic && index().directory == directory));
  SECTION("a rebuild") {
    next.columns[1].nullable = false;
    complete(ok(RedefineTable{next}).ids.at(0));
    CHECK((index().automatic && index().directory != directory && c.tables.size() == 2));
  }
  SECTION("a truncation") {
    AlterTable truncation;
    truncation.change = AlterTable::Change::truncate;
    truncation.table = "t";
    ok(truncation);
    CHECK((index().automatic && index().directory != directory && c.tables.size() == 2));
  }
  SECTION("the index becomes global") {
    next.ordered[0].global = true;
    CHECK(ok(RedefineTable{next}).ids.empty());
    CHECK((!index().automatic && c.table("t$v$global")->id == directory));
  }
  SECTION("a comment forbids it") {
    REQUIRE(schema::store_index_comments({{"v", "hot, Ndb_Index=Local"}}, &next.server_image));
    ok(RedefineTable{next});
    CHECK((!index().has_directory() && c.tables.size() == 1));
  }
}

TEST_CASE_METHOD(Indexed, "to clients of release 1.4, an automatic directory is that of a global index") {
  add();
  Table seen = table();
  seen.server_image = encoded_server_image(seen);
  seen.ordered[0].global = true;
  seen.ordered[0].automatic = false;
  CHECK_FALSE(is_defined_by_mariadb(seen));
  CHECK(schema::index_comments(seen).empty());
  for (const Table& t : {table(), seen}) {  // such a client may send its definition back
    Writer w;
    encode(w, t);
    Reader r(w.view());
    Table back;
    REQUIRE(decode(r, &back));
    CHECK((back == t));
  }
}

TEST_CASE("automatic directories need their feature level") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithAutomaticDirectories - 1});
  StartReorg x = s.reorganise({});
  x.directories = {{1, 1, true}};
  s.refused(Error::illegal_change, x);
}

}  // namespace automatic_directories
