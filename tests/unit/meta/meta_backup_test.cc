// What a drop does to a running backup; the ids of backups, and their order.
#include "meta/backup_order.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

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

namespace {

void complete_backup(test::Story& s, std::uint64_t id) {
  const Epoch epoch = s.c.durable_epoch + 1;
  s.ok(StartBackup{id, {}, {}, 0});
  s.ok(AdvanceBackup{id, 0, BackupState::copying, epoch});
  s.ok(AdvanceBackup{id, 0, BackupState::closing, epoch});
  s.ok(EpochDurable{epoch, s.c.view});
  s.ok(EndBackup{id, 0, Error::ok, ""});
}

std::vector<std::uint64_t> ids_by_age(const Catalog& c) {
  std::vector<std::uint64_t> ids;
  for (const Backup* b : backups_by_age(c)) ids.push_back(b->id);
  return ids;
}

}  // namespace

TEST_CASE("ids of backups may fall from level 10 on, and their order stays that of their starts") {
  test::Story s = test::small_cluster();
  s.ok(RaiseLevel{kLevelWithWholeBackups});
  complete_backup(s, 745);
  s.refused(Error::backup_exists, StartBackup{710, {}, {}, 0});
  s.ok(RaiseLevel{kLevelWithAnyBackupIds});
  s.refused(Error::backup_exists, StartBackup{745, {}, {}, 0});
  s.refused(Error::backup_exists, StartBackup{710, {}, {"/shared", "", true}, 0});
  complete_backup(s, 710);
  for (const std::uint64_t id : {9u, 8u}) {
    s.ok(StartBackup{id, {}, {}, 0});
    s.ok(EndBackup{id, 0, Error::cancelled, ""});
  }
  complete_backup(s, 7);
  s.ok(RemoveBackup{7});
  s.ok(RemoveBackup{710});
  s.ok(StartBackup{1, {}, {}, 0});
  CHECK(ids_by_age(s.c) == std::vector<std::uint64_t>{745, 710, 9, 8, 7, 1});
  s.ok(EndBackup{1, 0, Error::cancelled, ""});
  CHECK(s.ok(StartBackup{}).ids.at(0) == 746);
}

TEST_CASE("the catalog forgets the oldest backup, not the one with the lowest id") {
  test::Story s = test::small_cluster();
  s.ok(RaiseLevel{kNewestLevel});
  for (std::uint64_t id = 1000; id >= 1000 - limits::kBackupsKept; id--) complete_backup(s, id);
  CHECK(s.c.backup_jobs.size() == limits::kBackupsKept);
  CHECK(ids_by_age(s.c).front() == 999);
}
