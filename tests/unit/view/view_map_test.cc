// Where buckets are, as text and as a picture.
#include <catch2/catch.hpp>

#include "view/map.h"
#include "view/svg.h"

using namespace ndb;
using namespace ndb::view;
using Catch::Matchers::Contains;

namespace {
const char* const kMap = R"({"groups":[{"id":0,"members":[1,2]},{"id":1,"members":[3,4]}],"left_out":3,"tables":[
{"name":"a<b","now":[{"group":0,"buckets":3840}],"after":[{"group":0,"buckets":1920},{"group":1,"buckets":1920}]},
{"name":"bank","now":[{"group":0,"buckets":3840}],"after":[{"group":0,"buckets":1920},{"group":1,"buckets":1920}]},
{"name":"late","now":[{"group":0,"buckets":3839},{"group":1,"buckets":1}],
"after":[{"group":0,"buckets":3839},{"group":1,"buckets":1}]}]})";
}

TEST_CASE("tables in the same places are one row") {
  const auto map = parse_map(kMap);
  REQUIRE(map);
  REQUIRE(map->rows.size() == 2);
  CHECK(map->rows[0].tables == std::vector<std::string>{"a<b", "bank"});
  CHECK(map->moves());
  CHECK(map_text(*map) ==
        "TABLE      GROUP 0 (nodes 1, 2)  GROUP 1 (nodes 3, 4)\n"
        "a<b, bank  100 % -> 50 %         0 % -> 50 %\n"
        "late       100 %                 <1 %\n"
        "and 3 more tables; name those that you want to see\n");
}

TEST_CASE("the picture escapes names, and has its style only when it stands alone") {
  const auto map = parse_map(kMap);
  const std::string alone = map_svg(*map, true), part = map_svg(*map, false);
  CHECK_THAT(alone, Contains("a&lt;b, bank"));
  CHECK_THAT(alone, Contains("100 → 50 %"));
  CHECK_THAT(alone, Contains("prefers-color-scheme:dark"));
  CHECK_THAT(part, !Contains("<style>"));
  CHECK(map_text(ClusterMap{}) == "TABLE\nthere are no tables\n");
}
