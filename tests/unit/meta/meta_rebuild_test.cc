// A rebuild that a client asks for, although the definition stays as it is.
#include "meta/old_levels.h"
#include "meta/rebuild.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

TEST_CASE("the next revision of an unchanged table takes a rebuild from level 9 on") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithDetails - 1});
  CreateTable create = s.create("t");
  create.table.revision = GENERATE(0u, 4u);
  s.ok(create);
  const Table before = *s.c.table("t");
  RedefineTable request{before};
  request.table.revision = kNextRevision;
  CHECK_FALSE(s.ok(request).changed);

  s.ok(RaiseLevel{kLevelWithDetails});
  const std::uint64_t job = s.ok(request).ids.at(0);
  for (int steps = 0; steps < 20 && s.c.jobs.at(job).alters(); steps++)
    s.ok(AdvanceAlteration{job, s.c.jobs.at(job).view, 0});
  CHECK(s.c.jobs.at(job).state == JobState::done);
  CHECK(s.c.table(before.id) == nullptr);
  CHECK(s.c.table("t")->columns == before.columns);
  CHECK(s.c.table("t")->revision == (before.revision == 0 ? 0 : before.revision + 1));
}
