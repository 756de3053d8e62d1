// Which outcomes the checks of the metadata log accept for a request that takes several entries.
#include "meta/names.h"
#include "sim/metadata_checks.h"
#include "unit/meta/meta_story.h"

using namespace ndb;

TEST_CASE("the end of a seal gives its request a second outcome, and there is no third") {
  meta::test::Story story = meta::test::small_cluster();
  story.apply(meta::RaiseLevel{meta::kOldestServedLevel});
  story.ok(meta::CreateDatabase{{"shop"}});
  meta::CreateTable create = story.create("t");
  meta::place(&create.table, "shop", "t");
  story.ok(create);

  sim::World world(1);
  const sim::ProcessId member = world.add({.name = "member"});
  sim::MetadataChecks checks(world);
  const auto apply = [&](const meta::Command& command) {
    meta::CommandResult outcome = story.apply(command);
    checks.applied(member, {story.c.version, command, outcome, std::make_shared<meta::Catalog>(story.c)});
    return outcome;
  };
  const meta::Command drop{{1, 1}, 0, meta::DropDatabase{"shop"}};
  const meta::CommandResult sealed = apply(drop);
  apply({{1, 2}, 0, meta::EndSeal{story.c.seals.begin()->first, story.c.seals.begin()->second.view}});
  const meta::CommandResult dropped = *story.c.outcome_of(drop.request);
  REQUIRE((dropped != sealed));

  checks.finished(member, {drop.request, sealed});
  checks.finished(member, {drop.request, dropped});
  CHECK((apply(drop) == dropped));
  CHECK_THAT(world.failure(), Catch::Equals(""));

  checks.finished(member, {drop.request, {Error::no_such_database, {}, {}, false}});
  CHECK_THAT(world.failure(), Catch::Contains("another outcome"));
}
