// What a drop does to a running backup.
#include "meta_story.h"

using namespace ndb;
using namespace ndb::meta;

TEST_CASE("a backup ends with an epoch that follows the drops which it has seen, from level 9 on") {
  const std::uint8_t level = GENERATE(kLevelWithSeals, kLevelWithWholeBackups);
  const bool whole = level == kLevelWithWholeBackups;
  test::Story s = test::small_cluster();
  s.ok(RaiseLevel{level});
  for (const char* name : {"a", "b", "c"}) s.ok(s.create(name));
  const auto drop_at = [&](const char* name, Epoch durable) {
    const auto id = static_cast<TableId>(s.ok(SealTable{name}).ids.at(0));
    if (durable > s.c.durable_epoch) s.ok(EpochDurable{durable, s.c.view});
    s.ok(EndSeal{id, s.c.seals.at(id).view});
  };
  const auto backup = [&] { return s.c.backup_jobs.at(1); };
  s.ok(StartBackup{});
  s.ok(AdvanceBackup{1, 0, BackupState::copying, 1});
  drop_at("a", 7);
  s.ok(AdvanceBackup{1, 0, BackupState::closing, 3});  // the writers had finished before that drop
  CHECK(backup().epoch == (whole ? 7 : 3));
  drop_at("b", 7);
  CHECK(backup().attempt == 1);
  drop_at("c", 8);
  CHECK(backup().attempt == (whole ? 2 : 1));
}
