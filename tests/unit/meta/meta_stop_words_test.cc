// A full-text index with its own stop words.
#include "meta/old_levels.h"
#include "meta/word_table.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

TEST_CASE("a list of stop words needs its feature level, is bounded, and is stored") {
  Story s = small_cluster();
  CreateTable create = s.create("t");
  const auto column = static_cast<std::uint16_t>(create.table.columns.size());
  create.table.columns.push_back({.name = "body", .type = Type::varchar, .length = 40});
  create.table.fulltext = {{.name = "words", .columns = {column}, .stop_words = {"der", "die"}}};
  s.ok(RaiseLevel{kLevelWithStopWords - 1});
  s.refused(Error::illegal_change, create);
  s.ok(RaiseLevel{kLevelWithStopWords});

  CreateTable large = create;
  large.table.fulltext[0].stop_words.resize(kStopWordBytesMax / 100, std::string(100, 'a'));
  s.refused(Error::bad_definition, large);

  s.ok(create);
  Writer bytes;
  encode(bytes, *s.c.table("t"));
  Reader reader(bytes.view());
  Table decoded;
  REQUIRE(decode(reader, &decoded));
  CHECK(decoded.fulltext[0].as_defined() == create.table.fulltext[0]);
}
