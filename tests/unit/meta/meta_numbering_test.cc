// Which AUTO_INCREMENT numbers a cluster gives out, and how its clients learn that.
#include "meta/numbering.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;

TEST_CASE("two numberings overlap exactly if they share a number") {
  std::vector<Numbering> all;
  for (std::uint16_t increment = 1; increment <= 6; increment++) {
    for (std::uint16_t offset = 1; offset <= 7; offset++) all.push_back({increment, offset});
  }
  for (const Numbering a : all) {
    for (const Numbering b : all) {
      bool shared = false;
      for (std::uint64_t n = a.first_from(1); n <= 36; n = a.first_from(n + 1)) shared |= b.first_from(n) == n;
      REQUIRE(a.overlaps(b) == shared);
    }
  }
  CHECK(Numbering{10, 3}.first_from(4) == 13);
}

TEST_CASE("a new numbering begins a view, and only then do clients get a new format") {
  test::Story s = test::small_cluster();
  s.ok(RaiseLevel{kLevelWithNumberingSteps});
  Catalog client;
  const auto fetch = [&] {
    Writer w;
    encode_for_client(w, s.c, nullptr);
    Reader r(w.view());
    REQUIRE(decode_for_client(r, &client));
    return w.view()[0];
  };
  const char old_format = fetch();
  const StoredConfig plain = *s.c.config();
  StoredConfig stepped = plain;
  stepped.system.insert({{kIncrementParameter, "3"}, {kOffsetParameter, "2"}});
  s.configure(stepped);
  CHECK(s.c.view == s.c.version);
  CHECK(fetch() != old_format);
  CHECK(numbering_of(client) == Numbering{3, 2});
  s.configure(plain);
  CHECK(fetch() == old_format);
  CHECK(numbering_of(client) == Numbering{});
}
