#include "archive.h"

#include <algorithm>
#include <csignal>

#include "admin/protection.h"
#include "base/text.h"
#include "os/ownership.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

volatile std::sig_atomic_t archive_stops = 0;

int report_archive(const Tool& tool, const ArchiveOptions& options, bool changed, const std::string& what) {
  const archive::ArchiveFiles files(options.directory);
  archive::ArchivePosition p;
  if (Failure f = p.read(files.directory())) return tool.fail(f);
  const auto segments = files.segments();  // `prune` removes the first ones
  if (!segments.empty()) p.head.since = std::max(p.head.since, archive::epoch_before_segment(segments.front()));
  const archive::UploadState uploaded = files.upload_state();
  if (!uploaded.remote.empty()) {
    p.head.epoch = uploaded.epoch;
    p.head.time_ms = uploaded.time_ms;
  }
  const auto time_s = static_cast<std::int64_t>(p.head.time_ms / 1000);
  const std::int64_t lag_s = p.head.epoch == 0 ? 0 : std::max<std::int64_t>(0, os::unix_now_ns() / kSecond - time_s);
  text::Json j;
  j.object().member("format_version", 1).member("changed", changed).member("running", files.running());
  if (!uploaded.remote.empty()) j.member("remote", uploaded.remote);
  j.member("since", p.head.since)
      .member("epoch", p.head.epoch)
      .member("time_s", time_s)
      .member("lag_seconds", lag_s)
      .end_object();
  const std::string holder = uploaded.remote.empty() ? "it" : "'" + uploaded.remote + "'";
  const std::string covered = fmt::format("; {} takes a backup of epoch {} or later up to epoch {} ({} UTC)", holder,
                                          p.head.since, p.head.epoch, show_when(time_s));
  print_line(tool.json() ? j.text() : what + (p.head.epoch == 0 ? "" : covered));
  return kExitDone;
}

// After a stop on purpose, `ndb-mgm check` does not miss the archiver.
void announce_stop(const Tool& tool, const ArchiveOptions& options) {
  if (const Failure f = archive::report_stop(tool.connectstring, options.directory))
    tool.note("warning: a management server may still expect this archiver, so repeat the command: " + f.sentence());
}

// An archiver that is given up without its files may have been lost together with them.
void forget_unseen_archive(Tool& tool, const ArchiveOptions& options) {
  Notebook notebook(tool);
  meta::Inspection found = notebook.begin(place_of_directory(options.directory), false);
  const meta::Archive* known = notebook.known().archive(found.place, false);
  if (known == nullptr) return;
  found.holes.push_back({0, known->reported, 0});
  notebook.tell(found);
}

}  // namespace

int start_archive(Tool& tool, const ArchiveOptions& options) {
  const archive::ArchiveFiles files(options.directory);
  if (files.running()) {
    if (Failure f = archive::check_owner(tool, files)) return tool.fail(f);
    if (options.remote != archive::Remote::normalised(files.upload_state().remote))
      return tool.refuse("the archive is running without this remote; stop it first");
    if (!options.seal.recipient.empty() && !files.segments().empty() && !files.last_segment_is_locked(""))
      return tool.refuse("the archive is running, and its last file is not encrypted; stop it first");
    return report_archive(tool, options, false, "nothing to do: the archive is running");
  }
  if (files.last_segment_is_locked(options.passphrases)) {
    return tool.refuse(options.seal.recipient.empty()
                           ? "this archive is encrypted; give --encrypt, or begin another one in another directory"
                           : "this archive has another passphrase; to change it, keep the old one in the second line "
                             "of --password-file");
  }
  if (options.dry_run) return report_archive(tool, options, false, "would start the archive");
  if (Failure f = files.prepare_start(options.lag)) return tool.fail(f);
  auto daemon = [&] {
    const os::AsOwnerOf owner(files.directory());  // of the pid file
    return os::daemonise({files.pid_file(), files.log_file(), options.foreground});
  }();
  if (!daemon) return tool.fail(daemon.failure());
  if (daemon->is_caller()) {
    return daemon->caller_status() == 0 ? report_archive(tool, options, true, "the archive is running")
                                        : tool.fail(daemon->caller_failure());
  }
  std::signal(SIGTERM, [](int) { archive_stops = 1; });
  const Failure failure = archive::Archiver(tool, options, *daemon, [] { return archive_stops != 0; }).run();
  if (!failure) return kExitDone;
  if (os::exists(files.stop_file())) (void)files.write("stop", failure.sentence());
  return daemon->failed(exit_status(failure.error), failure) ? kExitRefused : tool.fail(failure);
}

int stop_archive(Tool& tool, const ArchiveOptions& options) {
  const archive::ArchiveFiles files(options.directory);
  if (!files.exists()) tool.note(fmt::format("warning: '{}' has no archive", options.directory));
  if (!files.running()) {
    if (!options.dry_run) announce_stop(tool, options);
    if (!options.dry_run && !files.exists()) forget_unseen_archive(tool, options);
    return report_archive(tool, options, false, "nothing to do: the archive is stopped");
  }
  if (Failure f = archive::check_owner(tool, files)) return tool.fail(f);
  if (options.dry_run) return report_archive(tool, options, false, "would stop the archive");
  const auto stopped = archive::stop_archiver(files);
  if (!stopped) return tool.fail(stopped.failure());
  if (!*stopped) return tool.refuse("the archive is still stopping", kExitStillRunning);
  announce_stop(tool, options);
  const int status = report_archive(tool, options, true, "the archive is stopped");
  const auto trouble = os::read_file(files.stop_file(), 4096);
  if (!trouble || trouble->empty()) return status;
  tool.note("warning: it lacks the last changes: " + *trouble);
  return kExitDegraded;
}

int show_archive(Tool& tool, const ArchiveOptions& options) {
  const archive::ArchiveFiles files(options.directory);
  const bool running = files.running();
  archive::ArchivePosition p;
  if (Failure f = p.read(files.directory())) return tool.fail(f);
  const Failure foreign = archive::check_owner(tool, files, 3 * kSecond);
  if (foreign) tool.note("warning: " + foreign.sentence());
  const archive::UploadState uploaded = files.upload_state();
  if (options.remote != archive::Remote::normalised(uploaded.remote))
    return tool.refuse("this archive has uploaded nothing to that remote");
  if (!uploaded.remote.empty()) p.head.time_ms = uploaded.time_ms;
  if (!uploaded.trouble.empty()) tool.note("warning: " + uploaded.trouble);
  const Time behind = os::unix_now_ns() - static_cast<Time>(p.head.time_ms) * kMillisecond;
  const bool stuck = p.head.epoch != 0 && behind > Time{view::kLagsUntilLate} * options.lag;
  const auto covered = files.gap_is_noted() ? archive::has_full_backup_since(tool, p.head.since) : Result<bool>(true);
  if (!covered) tool.note("warning: cannot list the backups: " + covered.failure().sentence());
  const bool gap = !covered || !*covered;
  const std::string missing = files.missing_segment();
  if (!missing.empty()) {
    tool.note(
        fmt::format("warning: '{}' is missing, so earlier backups reach no later epoch; put it back, or make a "
                    "new backup and prune the earlier ones",
                    files.path(missing)));
  }
  const Epoch omitted = files.omitted_accounts();
  const auto has_accounts = omitted != 0 ? archive::has_full_backup_since(tool, omitted) : Result<bool>(true);
  const bool lacks_accounts = !has_accounts || !*has_accounts;
  if (lacks_accounts)
    tool.note("warning: the archive lacks a change of accounts; its certificate needs --read=mysql.ndb_accounts");
  const int status = report_archive(tool, options, false,
                                    !running ? "the archive is stopped"
                                    : stuck  ? "the archive is far behind; stop it and start it again to see why"
                                    : gap    ? "the archive has a gap since the last full backup; make a new backup"
                                             : "the archive is running");
  const bool is_degraded = !running || stuck || gap || foreign || lacks_accounts || !missing.empty();
  return status == kExitDone && is_degraded ? kExitDegraded : status;
}

}  // namespace ndb::cli
