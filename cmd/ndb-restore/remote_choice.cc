#include "remote_choice.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::restore {
namespace {

using Manifests = std::vector<archive::Manifest>;

Failure with_ways_around(const Failure& damage) {
  return {damage.error,
          damage.sentence() +
              "; --backupid can name another backup, and --to-epoch=latest takes an earlier one and the archive"};
}

}  // namespace

Result<Manifests> choose_backups(const cli::Tool& tool, const archive::Remote& remote, const WantedBackup& wanted) {
  auto stored = archive::list_backups(remote, wanted.cluster);
  if (!stored) return stored.failure();
  // An older backup would silently lose rows, unless the archive makes up for them.
  if (stored->damage && wanted.id == 0 && !wanted.until) return with_ways_around(stored->damage);
  for (const std::string& sentence : stored->unusable) tool.note("warning: " + sentence);
  std::vector<archive::Manifest>& backups = stored->usable;
  if (wanted.id != 0) std::erase_if(backups, [&](const archive::Manifest& b) { return b.id != wanted.id; });
  if (backups.empty()) return {Error::no_such_backup, fmt::format("'{}' holds no such backup", remote.location())};

  const archive::Manifest oldest = backups.back();
  const feed::PointInTime until = wanted.until.value_or(feed::PointInTime{});
  std::erase_if(backups, [&](const archive::Manifest& b) {
    return b.epoch > until.epoch || static_cast<std::uint64_t>(b.ended_s) >= until.time_ms / 1000;
  });
  if (backups.empty())
    return Manifests{oldest};  // the archive knows its exact time, and the restore says what is possible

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
  Manifests whole = backups;
  std::erase_if(whole, [](const archive::Manifest& b) { return b.partial; });
  if (!whole.empty()) return whole;
  if (wanted.id == 0 && wanted.needs_all_tables) {
    return {Error::no_such_backup,
            fmt::format("backup {0} has only chosen tables, and none has all; --backupid={0} restores it", newest.id)};
  }
  return Manifests{newest};
}

Result<std::string> newest_config(const cli::Tool& tool, const Manifests& backups, Bytes passphrases,
                                  archive::Download* download) {
  Failure failure;
  for (const archive::Manifest& backup : backups) {
    if (failure) tool.note(fmt::format("warning: {}; backup {} is tried instead", failure.sentence(), backup.id));
    auto config = download->get_config(backup, passphrases);
    failure = config.failure();
    if (!archive::is_damage(failure)) return config;
  }
  return failure;
}

Result<archive::Manifest> download_intact(const cli::Tool& tool, const Manifests& backups, const WantedBackup& wanted,
                                          archive::Download* download) {
  Failure failure;
  for (const archive::Manifest& backup : backups) {
    if (failure) tool.note(fmt::format("warning: {}; backup {} is tried instead", failure.sentence(), backup.id));
    failure = download->get_backup(backup);
    if (!failure) return backup;
    if (!archive::is_damage(failure) || wanted.id != 0) return failure;
    if (!wanted.until) return with_ways_around(failure);
    download->remove_backup(backup);
  }
  return failure;
}

}  // namespace ndb::restore
