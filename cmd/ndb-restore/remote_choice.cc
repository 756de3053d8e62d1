#include "remote_choice.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::restore {

Result<archive::Manifest> choose_backup(const cli::Tool& tool, const archive::Remote& remote,
                                        const WantedBackup& wanted) {
  auto stored = archive::list_backups(remote, wanted.cluster);
  if (!stored) return stored.failure();
  // An older backup would silently lose rows, unless the archive makes up for them.
  if (stored->damage && wanted.id == 0 && !wanted.until)
    return {stored->damage.error, stored->damage.sentence() + "; --backupid can name another backup"};
  for (const std::string& sentence : stored->unusable) tool.note("warning: " + sentence);
  std::vector<archive::Manifest>& backups = stored->usable;
  if (wanted.id != 0) std::erase_if(backups, [&](const archive::Manifest& b) { return b.id != wanted.id; });
  if (backups.empty()) return {Error::no_such_backup, fmt::format("'{}' holds no such backup", remote.location())};

  const archive::Manifest oldest = backups.back();
  const feed::PointInTime until = wanted.until.value_or(feed::PointInTime{});
  std::erase_if(backups, [&](const archive::Manifest& b) {
    return b.epoch > until.epoch || static_cast<std::uint64_t>(b.ended_s) >= until.time_ms / 1000;
  });
  if (backups.empty()) return oldest;  // the archive knows its exact time, and the restore says what is possible

  // The newest backup may be that of the empty cluster which is waiting for this restore.
  const archive::Manifest& newest = backups.front();
  for (const archive::Manifest& other : backups) {
    if (other.cluster == newest.cluster) continue;
    return {Error::wrong_cluster,
            fmt::format("'{}' holds backups of several clusters, such as {} until {} UTC and {} until {} UTC; choose "
                        "one with --cluster",
                        remote.location(), other.cluster, cli::show_when(other.ended_s), newest.cluster,
                        cli::show_when(newest.ended_s))};
  }
  const auto full = std::ranges::find(backups, false, &archive::Manifest::partial);
  if (full != backups.end()) return *full;
  if (wanted.id == 0) tool.note(fmt::format("warning: backup {} has only chosen tables", newest.id));
  return newest;
}

}  // namespace ndb::restore
