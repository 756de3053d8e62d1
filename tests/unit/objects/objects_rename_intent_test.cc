// What is left to do of a RENAME TABLE of tables and views whose server has died.
#include <catch2/catch.hpp>

#include "objects/rename_intent.h"

using namespace ndb;
using namespace ndb::objects;

namespace {

ObjectName in_main(const char* name) { return {"VIEW", "main", name}; }

meta::Catalog with_table(const char* name) {
  meta::Catalog catalog;
  meta::Table t;
  t.id = 1;
  t.name = name;
  catalog.tables.put(t);
  return catalog;
}

}  // namespace

TEST_CASE("the views of a rename follow exactly if its tables are renamed and they are not") {
  ObjectStore::Entries objects;
  objects[in_main("v")] = {.state = "first", .stamp = 1};
  objects[in_main("w")] = {.state = "second", .stamp = 2};
  const RenamePairs pairs{{in_main("t"), in_main("u")},
                          {in_main("w"), in_main("t")},
                          {in_main("absent"), in_main("t")},
                          {in_main("v"), in_main("w")}};
  CHECK_FALSE(intent_of({pairs.front()}, objects, with_table("t")));
  CHECK_FALSE(intent_of({{in_main("v"), in_main("x")}}, objects, with_table("t")));
  const std::string intent = intent_of(pairs, objects, with_table("t")).value_or("");
  const auto rest = [&](Bytes bytes, const meta::Catalog& catalog) {
    const auto entries = rest_of(bytes, objects, catalog);
    if (!entries) return std::string("unusable");
    std::string text;
    for (const auto& [name, entry] : *entries) text += name.name + "=" + entry.state.value_or("") + " ";
    return text;
  };
  CHECK(rest(intent, with_table("t")).empty());
  CHECK(rest(intent, with_table("u")) == "t=second v= w=first ");
  CHECK(rest(intent.substr(0, intent.size() - 1), with_table("u")) == "unusable");
  meta::Catalog other = with_table("u");
  other.cluster_id++;
  CHECK(rest(intent, other) == "unusable");
  objects[in_main("v")].stamp++;
  CHECK(rest(intent, with_table("u")).empty());
}
