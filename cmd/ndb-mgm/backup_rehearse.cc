#include "backup_rehearse.h"

#include <unistd.h>

#include "admin/status.h"
#include "archive/archive_files.h"
#include "backup_remote.h"
#include "backup_sandbox.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

class Rehearser {
 public:
  Rehearser(Tool& tool, Notebook& notebook, const RehearsalOptions& options)
      : tool_(tool), notebook_(notebook), options_(options), own_(tool, notebook) {}

  int run() {
    (void)notebook_.begin({}, false);
    if (const Failure failure = options_.remote.empty() ? choose_in_cluster() : choose_in_remote())
      return is_in_doubt_ ? conclude(failure) : tool_.fail(failure);
    if (restore_.encrypts && options_.passphrases.empty())
      return tool_.usage(fmt::format("backup {} is encrypted: give its passphrase with --password-file", id_));
    add_needs_of_cluster();
    const Result<std::uint64_t> data_memory = find_sandbox_room(needs_);
    if (!data_memory) return refuse_for_room(data_memory.failure());
    if (options_.dry_run) return say(fmt::format("would restore {} into a temporary sandbox", subject()), {});
    restore_.nodes = needs_.nodes;
    restore_.data_memory = *data_memory;
    restore_.passphrases = options_.passphrases;
    restore_.arguments.push_back(fmt::format("--backupid={}", id_));
    if (has_archive_) restore_.arguments.emplace_back("--to-epoch=latest");
    return report(restore_into_sandbox(restore_));
  }

 private:
  std::string subject() const { return fmt::format("backup {}{}", id_, has_archive_ ? " and its archive" : ""); }

  void choose(std::uint64_t id, std::uint64_t rows, std::uint64_t bytes, bool is_encrypted) {
    constexpr std::uint64_t kRowBytesMin = 32;  // in memory
    id_ = id;
    needs_ = {.row_bytes = rows * kRowBytesMin, .copied_bytes = bytes};
    restore_.encrypts = is_encrypted;
    is_in_doubt_ = true;
  }

  Failure choose_in_cluster() {
    const auto all = read_backups(tool_);
    if (!all) return all.failure();
    const auto backup = std::ranges::find_if(*all, [&](const BackupRow& row) {
      if (!row.kept()) return false;
      if (options_.backup != 0) return row.id == options_.backup;
      return !row.tables && (options_.directory.empty() || place_of_directory(row.directory) == options_.directory);
    });
    if (backup == all->end()) return {Error::no_such_backup, "there is no such backup; 'ndb-mgm backup run' makes one"};
    choose(backup->id, backup->rows, backup->bytes, backup->encrypted);
    place_ = place_of_directory(backup->directory);
    choose_archive(*backup);
    const std::string folder = place_ + "/" + feed::directory_of(id_);
    if (!place_.empty() && ::access(folder.c_str(), R_OK | X_OK) == 0) {
      restore_.arguments.push_back(folder);
      needs_.copied_bytes = 0;
      return {};
    }
    restore_.arguments.emplace_back("-");
    restore_.input = [this, time_s = backup->started_s](const archive::Sink& sink) {
      return write_tar(parts_, time_s, sink);
    };
    return own_.find_together(*backup, &parts_);
  }

  // The one beside the backup, else the one on this host that reaches furthest.
  void choose_archive(const BackupRow& backup) {
    const meta::Archive *chosen = nullptr, *elsewhere = nullptr;
    for (const meta::Archive& known : notebook_.known().archives) {
      if (known.is_remote || known.reported < backup.epoch) continue;
      if (!is_on_this_host(known, backup)) {
        elsewhere = &known;
      } else if (chosen == nullptr || (chosen->place != place_ && known.reported >= chosen->reported)) {
        chosen = &known;
      }
    }
    const bool is_beside = !place_.empty() && archive::ArchiveFiles(place_).exists();
    has_archive_ = is_beside || chosen != nullptr;
    if (has_archive_) {
      restore_.arguments.push_back("--archive=" + (is_beside ? place_ : chosen->place));
    } else if (elsewhere != nullptr) {
      tool_.note(fmt::format("warning: the archive in '{}' is left out; rehearse on {} to include it", elsewhere->place,
                             elsewhere->host));
    }
  }

  Failure choose_in_remote() {
    place_ = archive::Remote::normalised(options_.remote);
    const std::string cluster = options_.cluster.empty() ? notebook_.cluster() : options_.cluster;
    is_of_this_cluster_ = cluster == notebook_.cluster();
    is_in_doubt_ = options_.backup == 0;
    const auto stored = archive::list_backups(archive::Remote(place_), cluster);
    if (!stored) return stored.failure();
    if (stored->damage && options_.backup == 0) return stored->damage;
    const auto backup = std::ranges::find_if(stored->usable, [&](const archive::Manifest& manifest) {
      return options_.backup != 0 ? manifest.id == options_.backup : !manifest.partial;
    });
    if (backup == stored->usable.end())
      return {Error::no_such_backup, fmt::format("'{}' holds no such backup", place_)};
    choose(backup->id, backup->rows, backup->bytes, backup->encrypted);
    restore_.arguments = {"--remote=" + place_, "--cluster=" + backup->cluster};
    const auto segments = archive::list_segments(archive::Remote(place_), backup->cluster);
    if (!segments) return segments.failure();
    const meta::Archive* known = notebook_.known().archive(meta::name_of_place(place_), true);
    const bool had_archive = is_of_this_cluster_ && known != nullptr && known->reported > backup->epoch;
    if (had_archive && segments->empty()) return {Error::feed_gap, fmt::format("'{}' has lost its archive", place_)};
    has_archive_ = !segments->empty();
    return {};
  }

  // A backup does not say how much memory its rows take, but the cluster's present rows are a good guess.
  void add_needs_of_cluster() {
    if (!is_of_this_cluster_ || (!options_.remote.empty() && notebook_.cluster().empty())) return;
    const auto status = read_status(tool_);
    if (!status) return;
    std::uint64_t row_bytes = 0;
    for (const ClusterStatus::Group& group : status->groups) {
      const auto member = std::ranges::find_if(
          group.members, [&](NodeId id) { return status->node(id) != nullptr && status->node(id)->serves(); });
      if (member == group.members.end()) continue;
      row_bytes += status->node(*member)->memory_used.value_or(0);
    }
    needs_.row_bytes = std::max(needs_.row_bytes, row_bytes);
    for (const meta::Tablespace& space : status->disk.objects.spaces()) needs_.data_file_bytes += space.open_bytes();
    // A tablespace has room for the rows of one node group.
    if (needs_.data_file_bytes != 0) needs_.nodes = std::max<std::uint64_t>(status->groups.size(), 1);
  }

  int report(const SandboxOutcome& outcome) {
    if (outcome.failure.error == Error::cancelled) return tool_.refuse(outcome.failure.text, kExitInterrupted);
    if (outcome.failure.error == Error::not_enough_memory) return refuse_for_room(outcome.failure);
    if (outcome.failure.error == Error::not_supported) return tool_.refuse(outcome.failure.text);
    for (const std::string& warning : outcome.warnings) tool_.note(warning);
    if (outcome.failure) return conclude(outcome.failure);
    tell_cluster({});
    const JsonValue& restored = outcome.report;
    return say(fmt::format("{} can be restored: {} rows were written and verified, as of {} UTC", subject(),
                           show_count(restored["written"].number()),
                           show_when(static_cast<std::int64_t>(restored["time_s"].number()))),
               restored);
  }

  int refuse_for_room(const Failure& failure) const {
    return tool_.refuse(fmt::format("there is no room to rehearse backup {}: {}", id_, failure.sentence()));
  }

  int conclude(const Failure& failure) {
    if (!options_.dry_run) tell_cluster(failure.sentence());
    return tool_.fail({failure.error, "the rehearsal has failed: " + failure.sentence()}, kExitRefused);
  }

  // Success with another backup than the newest does not undo a failure.
  void tell_cluster(const std::string& trouble) {
    if (!is_of_this_cluster_ || notebook_.cluster().empty()) return;
    const meta::Rehearsal& failed = notebook_.known().rehearsal;
    const bool repeats_it = options_.backup == 0 || options_.backup == failed.backup;
    if (trouble.empty() && (failed.trouble.empty() || !repeats_it)) return;
    notebook_.tell(meta::Rehearsal{.backup = id_, .place = meta::name_of_place(place_), .trouble = trouble});
  }

  int say(const std::string& sentence, const JsonValue& restored) const {
    if (!tool_.json()) {
      print_line(sentence);
      return kExitDone;
    }
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).member("backup", id_).member("text", sentence);
    j.member("archive", has_archive_).member("rows", restored["written"].number());
    j.member("epoch", restored["epoch"].number()).member("time_s", restored["time_s"].number());
    print_line(j.end_object().text());
    return kExitDone;
  }

  Tool& tool_;
  Notebook& notebook_;
  const RehearsalOptions& options_;
  OwnBackups own_;
  RemoteParts parts_;
  SandboxNeeds needs_;
  SandboxRestore restore_;
  std::uint64_t id_ = 0;
  std::string place_;
  bool has_archive_ = false, is_of_this_cluster_ = true;
  bool is_in_doubt_ = false;  // a failure from now on is one that a real restore would meet
};

}  // namespace

int rehearse_backup(Tool& tool, Notebook& notebook, const RehearsalOptions& options) {
  return Rehearser(tool, notebook, options).run();
}

}  // namespace ndb::cli
