#include "backup_run.h"

#include "admin/backup_copies.h"
#include "admin/status.h"
#include "archive/archive_files.h"
#include "backup_remote.h"
#include "feed/seal.h"
#include "meta/members.h"
#include "os/waiting.h"

namespace ndb::cli {
namespace {

using feed::is_wrong_passphrase;

// The passphrase of the new backup may be mistyped. So nothing is pruned unless it opens all that could be.
class PassphraseTest {
 public:
  void note(std::uint64_t backup, const Failure& opening) {
    if (is_wrong_passphrase(opening)) {
      other_ = std::min(backup, other_.value_or(backup));
    } else if (opening && !archive::is_damage(opening)) {
      doubt_ = fmt::format("backup {} cannot be opened: {}", backup, opening.sentence());
    }
  }
  void note_clear_beside_locked_archive(std::uint64_t backup) {
    doubt_ = fmt::format("the archive has another passphrase, and backup {} has none; see 'backup prune'", backup);
  }

  Failure failure() const {
    if (!other_) return {};
    return {
        Error::bad_definition,
        fmt::format("backup {} has another passphrase than the new one, so nothing was pruned; if you have changed "
                    "yours, keep the old one in the second line of --password-file, and get rid of a mistyped backup "
                    "with 'backup remove' or 'backup prune'",
                    *other_)};
  }
  const std::string& doubt() const { return doubt_; }

 private:
  std::optional<std::uint64_t> other_;
  std::string doubt_;
};

class NightlyJob {
 public:
  NightlyJob(Tool& tool, Notebook& notebook, const RunOptions& options)
      : tool_(tool), notebook_(notebook), options_(options), own_(tool, notebook) {
    if (!options.remote.empty()) remote_.emplace(tool, notebook, options.remote);
  }

  Result<RunResult> run() {
    find_spools();
    Failure failure = make_and_verify(false);
    if (failure && has_backup_ && is_own_damage(failure) && !is_unshared(failure)) {
      tool_.note("warning: " + failure.sentence() + "; another backup follows");
      failure = make_and_verify(true);
    }
    if (failure) return failure;
    if (remote_) mend_earlier_copies(*remote_);
    const bool lacks_copies = warn_of_lone_members() || uncopied_;
    if (lacks_copies && keep_ == 1) keep_ = 2;  // the one before may have its copies
    if (Failure unpruned = keep_ != 0 ? prune() : Failure{}) return unpruned;
    if (uncopied_ && !result_.removed.backups.empty()) uncopied_ = copy_to_peers();  // there may be room now
    if (uncopied_) {
      tool_.note(fmt::format("warning: backup {} would not survive the loss of a node: {}", result_.backup.id,
                             uncopied_.sentence()));
      result_.removed.is_held_up = true;
    }
    return result_;
  }

 private:
  // The directories of this host's archivers.
  void find_spools() {
    const auto status = read_status(tool_);
    if (!status) return;  // the next step says why
    for (const view::ArchiverState& archiver : status->recovery.archivers) {
      if (!archiver.remote.empty() && !remote_ && !notebook_.known().expectation.is_stated) {
        tool_.note(fmt::format("warning: the archive goes to '{}', but this backup does not; see 'backup expect'",
                               archiver.remote));
      }
      if (archiver.host == os::host_name() && archive::ArchiveFiles(archiver.directory).exists())
        spools_.insert(archiver.directory);
    }
  }

  Failure make_and_verify(bool again) {
    auto backup = options_.make(again);
    if (!backup) return backup.failure();
    has_backup_ = true;
    result_.backup = std::move(*backup);
    const BackupRow& made = result_.backup;
    uncopied_ = copy_to_peers();
    // An encrypted cluster encrypts its backups without being asked, and with its own password.
    const bool may_open = !made.encrypted || !options_.passphrases.empty();
    Failure failure = may_open ? verify_backup() : Failure{};
    if (!may_open || (is_wrong_passphrase(failure) && !options_.encrypts)) failure = check_backup();
    if (!failure && uploaded_) failure = verify_and_mend_archive(*remote_, *uploaded_);
    return failure ? failure : verify_own_archives();
  }

  bool stays_with_nodes() const { return !remote_ && result_.backup.directory.empty(); }

  Failure copy_to_peers() {
    if (!stays_with_nodes()) return {};
    const auto cluster = own_.cluster();
    if (!cluster) return cluster.failure();
    if ((*cluster)->catalog()->feature_level < meta::kLevelWithCopiedParts) return {};
    return copy_parts(**cluster, result_.backup);
  }

  // False: there is none.
  bool warn_of_lone_members() {
    const auto cluster = own_.cluster();
    if (!stays_with_nodes() || !cluster) return false;
    const auto catalog = (*cluster)->catalog();
    if (catalog->feature_level < meta::kLevelWithCopiedParts) return false;
    bool has_warned = false;
    for (const auto& [id, group] : catalog->groups) {
      if (group.members.size() == 1 || meta::staying_members(*catalog, group).size() != 1) continue;
      tool_.note(
          fmt::format("warning: node group {0} has one member in sync, and so one copy of backup {1}; "
                      "'ndb-mgm backup run {1}' makes the second one later",
                      id, result_.backup.id));
      has_warned = true;
    }
    return has_warned;
  }

  Failure verify_backup() {
    return remote_ ? upload_and_verify(*remote_, true) : own_.verify(result_.backup, options_.passphrases);
  }

  Failure check_backup() { return remote_ ? upload_and_verify(*remote_, false) : own_.check(result_.backup); }

  Failure upload_and_verify(RemoteStore& remote, bool can_open) {
    constexpr int kUploadsMax = 2;
    Failure failure;
    for (int attempt = 0; attempt < kUploadsMax; attempt++) {
      const auto upload = remote.upload(own_, result_.backup);
      if (!upload) return upload.failure();
      result_.has_uploaded = result_.has_uploaded || upload->is_new;
      failure = can_open ? remote.verify(upload->manifest, options_.passphrases) : remote.check(upload->manifest);
      uploaded_ = upload->manifest;
      if (!archive::is_damage(failure)) break;
    }
    return failure;
  }

  // The epoch of the good backup before the new one, from which on no verification has read the archive.
  Epoch previous_epoch(const std::string& remote) {
    const std::string place = notebook_.begin(remote, !remote.empty()).place;
    Epoch previous = 0;
    for (const meta::Copy& copy : notebook_.known().copies) {
      if (copy.remote == place && copy.is_good() && copy.epoch < result_.backup.epoch) previous = copy.epoch;
    }
    return previous != 0 ? previous : result_.backup.epoch;
  }

  // A hole before the new backup costs earlier points in time, and another backup would not help.
  Failure verify_own_archives() {
    BackupRow from = result_.backup;
    from.epoch = previous_epoch({});
    const std::vector<std::string> earlier = own_.verify_archives(from, options_.passphrases);
    const std::vector<std::string> later = own_.verify_archives(result_.backup, options_.passphrases);
    if (!later.empty()) return {Error::verify_failed, later.front()};
    for (const std::string& hole : earlier) tool_.note("warning: " + hole);
    return {};
  }

  Failure mend_archive(RemoteStore& remote) {
    for (const std::string& spool : spools_) {
      if (Failure failure = remote.mend_archive(spool, options_.passphrases)) return failure;
    }
    return {};
  }

  Failure verify_and_mend_archive(RemoteStore& remote, const archive::Manifest& backup) {
    archive::Manifest from = backup;
    from.epoch = previous_epoch(archive::Remote::normalised(options_.remote));
    if (Failure failure = mend_archive(remote)) return failure;
    for (std::size_t holes = 0; holes <= meta::kSpansMax; holes++) {
      auto reach = remote.verify_archive(from, options_.passphrases);
      if (reach && reach->damage && !spools_.empty()) {
        if (Failure failure = mend_archive(remote)) return failure;
        reach = remote.verify_archive(from, options_.passphrases);
      }
      if (is_wrong_passphrase(reach.failure()) && from.epoch != backup.epoch) {
        from.epoch = backup.epoch;  // it may have been changed since
        continue;
      }
      if (!reach) return {reach.error(), "cannot verify the archive: " + reach.failure().sentence()};
      if (!reach->has_hole()) return {};
      const std::string gap =
          fmt::format("the archive in '{}' has a gap after epoch {}", options_.remote, reach->span.epoch);
      if (reach->resumes > backup.epoch && from.epoch == backup.epoch) return {Error::verify_failed, gap};
      const bool begins_later = reach->span.time_ms == 0 && !reach->damage;
      if (!begins_later) tool_.note("warning: " + gap);
      from.epoch = holes + 1 < meta::kSpansMax ? std::min(reach->resumes, backup.epoch) : backup.epoch;
    }
    return {};
  }

  // Those that would stay, and that the remote is known to lack.
  void mend_earlier_copies(RemoteStore& remote) {
    const auto all = read_backups(tool_);
    if (!all) return;
    const std::string place = notebook_.begin(archive::Remote::normalised(options_.remote), true).place;
    std::uint64_t whole = 0;
    for (const BackupRow& backup : *all) {
      if (!backup.kept() || backup.tables) continue;
      if (++whole > options_.keep && options_.keep != 0) return;
      const meta::Copy* copy = notebook_.known().copy(place, backup.id);
      if (copy == nullptr || copy->is_good() || copy->state == meta::CopyState::pruned) continue;
      if (own_.check(backup)) continue;
      const auto upload = remote.upload(own_, backup);
      if (!upload)
        tool_.note(fmt::format("warning: backup {} is not in the remote: {}", backup.id, upload.failure().sentence()));
      result_.has_uploaded = result_.has_uploaded || static_cast<bool>(upload);
    }
  }

  Failure test_own_backups(const std::set<std::string>& directories, PassphraseTest* test) {
    const auto backups = read_backups(tool_);
    if (!backups) return backups.failure();
    const bool is_archive_locked = std::ranges::any_of(spools_, [&](const std::string& spool) {
      return archive::ArchiveFiles(spool).last_segment_is_locked(options_.passphrases);
    });
    for (const BackupRow& backup : *backups) {
      const bool is_prunable = backup.directory.empty() || directories.contains(place_of_directory(backup.directory));
      if (!backup.kept() || !is_prunable) continue;
      if (backup.encrypted) {
        test->note(backup.id, own_.open(backup, options_.passphrases));
      } else if (is_archive_locked) {
        test->note_clear_beside_locked_archive(backup.id);
      }
    }
    return {};
  }

  void test_remote_backups(RemoteStore& remote, const archive::RemoteBackups& backups, PassphraseTest* test) const {
    for (const archive::Manifest& backup : backups.usable) {
      if (!backup.encrypted) continue;
      const Failure opening = remote.open_config(backup, options_.passphrases);
      test->note(backup.id, archive::is_damage(opening) ? remote.verify(backup, options_.passphrases) : opening);
    }
  }

  Result<archive::RemoteBackups> list_remote() {
    if (!remote_) return archive::RemoteBackups{};
    const auto cluster = own_.cluster();
    if (!cluster) return cluster.failure();
    return remote_->list(hex((*cluster)->catalog()->cluster_id), false);
  }

  Failure prune() {
    const auto copies = list_remote();
    if (!copies) return copies.failure();
    std::set<std::string> directories = spools_;
    directories.erase(notebook_.known().expectation.directory);  // its own runs prune it, by its own number
    if (directories.empty() || !options_.directory.empty()) directories.insert(place_of_directory(options_.directory));
    PassphraseTest test;
    if (Failure failure = options_.encrypts ? test_own_backups(directories, &test) : Failure{}) return failure;
    if (options_.encrypts && remote_) test_remote_backups(*remote_, *copies, &test);
    if (Failure failure = test.failure()) return failure;
    if (!test.doubt().empty()) {
      tool_.note("warning: nothing was pruned, because " + test.doubt());
      return {};
    }
    if (Failure failure = remote_ ? prune_remote(*remote_, *copies) : Failure{}) return failure;
    return prune_directories(directories);
  }

  Failure prune_remote(RemoteStore& remote, const archive::RemoteBackups& backups) {
    const auto pruned = remote.prune(backups, options_.keep, false);
    if (!pruned) return pruned.failure();
    for (const archive::Manifest& backup : pruned->backups) result_.removed.backups.push_back(backup.id);
    result_.removed.archive_files += pruned->archive_files;
    return {};
  }

  Failure prune_directories(const std::set<std::string>& directories) {
    Removed& all = result_.removed;
    for (const std::string& directory : directories) {
      const std::uint64_t keep = std::min<std::uint64_t>(keep_, limits::kBackupsKept - 1);
      const auto removed = prune_cluster(tool_, own_, {keep, directory, true, {}});
      if (!removed) return removed.failure();
      for (const std::uint64_t id : removed->backups) {
        if (std::ranges::count(all.backups, id) == 0) all.backups.push_back(id);
      }
      all.archive_files += removed->archive_files;
      all.is_held_up = all.is_held_up || removed->is_held_up;
    }
    return {};
  }

  Tool& tool_;
  Notebook& notebook_;
  const RunOptions& options_;
  std::uint64_t keep_ = options_.keep;
  OwnBackups own_;
  std::optional<RemoteStore> remote_;
  std::optional<archive::Manifest> uploaded_;  // of result_.backup
  std::set<std::string> spools_;
  Failure uncopied_;
  bool has_backup_ = false;
  RunResult result_;
};

// Empty: waiting would not help.
std::string why_not_serving(const Result<ClusterStatus>& status) {
  if (!status) return is_temporary(status.error()) ? status.failure().sentence() : "";
  if (status->stock) return {};
  if (status->leader == 0) return status->leaderless();
  return status->started ? status->missing_groups() : "the cluster has not started yet";
}

}  // namespace

void await_cluster(Tool& tool, Time deadline) {
  constexpr Time kJoinPatience = 600 * kSecond, kAskEvery = 500 * kMillisecond;
  const auto is_joining = [](const NodeStatus& node) { return node.state == "joining"; };
  bool has_told = false;
  for (Time end = deadline; os::monotonic_now() < end; os::Waiting::sleep(kAskEvery)) {
    const auto status = read_status(tool);
    if (const std::string reason = why_not_serving(status); !reason.empty()) {
      if (!std::exchange(has_told, true)) tool.note("waiting for the cluster: " + reason);
      continue;
    }
    if (!status || std::ranges::none_of(status->nodes, is_joining)) return;
    end = std::min(end, os::monotonic_now() + kJoinPatience);  // so that the node gets its copies
  }
}

Result<BackupRow> make_when_serving(Tool& tool, Time deadline, const std::function<Result<BackupRow>()>& make) {
  constexpr int kAttemptsMax = 30;
  constexpr Error kTooEarly[] = {Error::not_ready, Error::not_leader, Error::node_failure, Error::unreachable};
  Result<BackupRow> backup = make();
  for (int attempt = 1; attempt < kAttemptsMax && os::monotonic_now() < deadline; attempt++) {
    if (!std::ranges::contains(kTooEarly, backup.error())) break;
    os::Waiting::sleep(2 * kSecond);
    await_cluster(tool, deadline);
    backup = make();
  }
  return backup;
}

Result<RunResult> run_backup(Tool& tool, Notebook& notebook, const RunOptions& options) {
  return NightlyJob(tool, notebook, options).run();
}

}  // namespace ndb::cli
