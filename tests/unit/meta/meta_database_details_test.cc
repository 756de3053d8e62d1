// The comment and the server's collation of a database, and what readers of release 1.1.0 get in their place.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

Database detailed_shop() { return {.name = "shop", .details = {"cp1251_bin", "a note"}}; }

Story with_detailed_shop() {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithDatabases});
  s.refused(Error::illegal_change, CreateDatabase{detailed_shop()});
  s.ok(RaiseLevel{kLevelWithDatabaseDetails});
  s.ok(CreateDatabase{detailed_shop()});
  return s;
}

}  // namespace

TEST_CASE("the details of a database fit into lines of an option file") {
  CHECK(wrong_details(detailed_shop().details).empty());
  CHECK(!wrong_details({"a\nb", ""}).empty());
  CHECK(!wrong_details({"", "a\nb"}).empty());
  CHECK(!wrong_details({"", "\xff"}).empty());
  const std::string almost_full(DatabaseDetails::kCommentBytesMax - 1, 'x');
  CHECK(storable_comment(almost_full + "é") == almost_full);
  CHECK(storable_comment(almost_full + "e") == almost_full + "e");
}

TEST_CASE("a client gets the details of databases at the end of its catalog") {
  const Story s = with_detailed_shop();
  Writer all, databases;
  encode_for_client(all, s.c, nullptr);
  encode(databases, s.c.databases);
  Catalog seen;
  Reader older(all.view().substr(0, all.size() - databases.size() - 1)), newer(all.view());
  REQUIRE(decode_for_client(older, &seen));
  CHECK(seen.databases.all() == std::vector{Database{"shop"}});
  REQUIRE(decode_for_client(newer, &seen));
  CHECK(seen.databases.all() == std::vector{detailed_shop()});
  CHECK(seen.disk.unused());
}

TEST_CASE("a change of details is an event, which an older reader gets without them") {
  Story s = with_detailed_shop();
  Database changed = detailed_shop();
  changed.details.comment.clear();
  s.ok(AlterDatabase{changed});
  for (const std::uint8_t level : {kLevelWithJournal, kLevelWithDatabaseDetails}) {
    Writer page;
    write_journal_page(s.c, s.c.journal.next - 1, 0, 1024, page, level);
    Reader r(page.view().substr(sizeof(JournalPage)));
    SchemaEvent e;
    decode(r, &e);
    REQUIRE(r.done());
    CHECK(e.database_before == (level == kLevelWithJournal ? Database{"shop"} : detailed_shop()));
    CHECK(e.database_after == (level == kLevelWithJournal ? Database{"shop"} : changed));
  }
}
