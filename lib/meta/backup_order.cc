#include "meta/backup_order.h"

#include <algorithm>
#include <tuple>

#include "meta/old_levels.h"

namespace ndb::meta {

// One backup runs at a time, and is complete when its epoch is durable, so the next one has a later epoch. A failed one
// notes the first epoch that was not durable at its end, which lies between those of its neighbours.
std::vector<const Backup*> backups_by_age(const Catalog& c) {
  std::vector<const Backup*> all;
  all.reserve(c.backup_jobs.size());
  for (const auto& [id, b] : c.backup_jobs) all.push_back(&b);
  if (c.feature_level < kLevelWithAnyBackupIds) return all;
  std::ranges::stable_sort(all, {}, [](const Backup* b) {
    return std::tuple(b->running(), b->state == BackupState::failed ? b->since : b->epoch, b->changed);
  });
  return all;
}

}  // namespace ndb::meta
