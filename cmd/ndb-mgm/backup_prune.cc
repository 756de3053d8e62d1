#include "backup_prune.h"

#include "archive/archiver.h"
#include "disk/backup_directory.h"

namespace ndb::cli {
namespace {

class Pruner {
 public:
  Pruner(Tool& tool, OwnBackups& own, PruneOptions options, std::vector<BackupRow> all)
      : tool_(tool), own_(own), options_(std::move(options)), all_(std::move(all)) {}

  Result<Removed> run() {
    const bool has_archive = !directory_.empty() && archive_.exists();
    if (!directory_.empty() && !os::is_directory(directory_))
      tool_.note(fmt::format("warning: this host has no directory '{}'", directory_));
    if (Failure failure = has_archive ? archive::check_owner(tool_, archive_) : Failure{}) return failure;
    // The archive serves the backups elsewhere only while it has no intact one of its own.
    serves_only_own_ = has_archive && std::ranges::any_of(all_, [&](const BackupRow& backup) {
                         return backup.kept() && !backup.tables && is_beside_archive(backup) && !own_.check(backup);
                       });
    for (const BackupRow& backup : all_) {
      if (!backup.kept()) continue;
      if (Failure failure = judge(backup)) return failure;
    }
    if (has_archive) look_for_unlisted();
    const auto files = archive_.prune(oldest_, options_.change.dry_run);
    if (!files) return files.failure();
    removed_.archive_files = *files;
    if (*files != 0 && !options_.change.dry_run) own_.note_pruned(directory_);
    return removed_;
  }

 private:
  using Kind = std::pair<std::string, decltype(BackupRow::tables)>;
  static Kind kind_of(const BackupRow& backup) { return {place_of_directory(backup.directory), backup.tables}; }
  bool is_beside_archive(const BackupRow& backup) const { return kind_of(backup).first == directory_; }

  bool is_spared(const BackupRow& backup) const {
    if (backup.directory.empty() || is_beside_archive(backup)) return false;
    return !directory_.empty() || options_.spares_directories;
  }

  bool has_surplus(const Kind& kind) const {
    const auto is_of_kind = [&](const BackupRow& backup) { return backup.kept() && kind_of(backup) == kind; };
    return static_cast<std::uint64_t>(std::ranges::count_if(all_, is_of_kind)) > options_.keep;
  }

  void count(const BackupRow& backup) {
    const Kind kind = kind_of(backup);
    const bool must_be_intact = has_surplus(kind) && (counted_[kind] == 0 || !own_.is_verified(backup));
    Failure failure = must_be_intact ? own_.check(backup) : own_.look_for(backup);
    if (is_unshared(failure) && own_.is_verified_in_remote(backup)) failure = {};  // its parts have met there
    if (failure) {
      tool_.note(fmt::format("warning: backup {} does not count: {}", backup.id, failure.sentence()));
    } else {
      counted_[kind]++;
    }
    if (backup.tables_gone)
      tool_.note(
          fmt::format("backup {} stays: it has tables that have been dropped, truncated or rebuilt since", backup.id));
  }

  Failure judge(const BackupRow& backup) {
    const Kind kind = kind_of(backup);
    if (is_spared(backup)) {
      counted_[kind]++;
    } else if (counted_[kind] < options_.keep) {
      count(backup);
    } else {
      return remove(backup);
    }
    removed_.kept++;
    if (serves_only_own_ && !is_beside_archive(backup)) return {};
    const bool precedes_whole_one = backup.tables && counted_[{kind.first, std::nullopt}] != 0;
    if (!precedes_whole_one) oldest_ = backup.epoch;
    return {};
  }

  Failure remove(const BackupRow& backup) {
    const auto reply = tool_.change("ndb remove backup", {{"backup", std::to_string(backup.id)}}, options_.change);
    if (!reply) return reply.failure();
    if (!options_.change.dry_run) options_.change.if_version = 0;  // this removal has raised it
    removed_.backups.push_back(backup.id);
    return {};
  }

  // One that the cluster has forgotten, or that another cluster has made.
  void look_for_unlisted() {
    for (const std::uint64_t found : os::BackupDirectory::backups_in(directory_)) {
      if (std::ranges::count(all_, found, &BackupRow::id) != 0) continue;
      tool_.note(
          fmt::format("warning: the cluster does not list backup {} in '{}', so all of the archive stays until you "
                      "delete that backup",
                      found, directory_));
      oldest_ = 0;
      removed_.is_held_up = true;
      return;
    }
  }

  Tool& tool_;
  OwnBackups& own_;
  PruneOptions options_;
  const std::vector<BackupRow> all_;  // the newest first
  const std::string directory_ = place_of_directory(options_.directory);
  const archive::ArchiveFiles archive_{directory_};
  bool serves_only_own_ = false;
  std::map<Kind, std::uint64_t> counted_;
  Epoch oldest_ = 0;  // of the backups that need the archive
  Removed removed_;
};

}  // namespace

std::string Removed::words() const {
  std::string words = backups.empty() ? "" : (backups.size() == 1 ? "backup " : "backups ") + join_ids(backups, ", ");
  if (archive_files == 0) return words;
  if (!words.empty()) words += " and ";
  return words + fmt::format("{} {} of the archive", archive_files, archive_files == 1 ? "file" : "files");
}

Result<Removed> prune_cluster(Tool& tool, OwnBackups& own, PruneOptions options) {
  auto all = read_backups(tool);
  if (!all) return all.failure();
  return Pruner(tool, own, std::move(options), std::move(*all)).run();
}

}  // namespace ndb::cli
