#include "backup_remote.h"

#include "admin/config.h"
#include "archive/download.h"
#include "archive/mender.h"
#include "archive/part_files.h"
#include "view/json_records.h"

namespace ndb::cli {
namespace {

using meta::CopyState;

bool is_fault_of_this_host(const Failure& failure) {
  const auto says = [&](const char* words) { return failure.text.find(words) != std::string::npos; };
  return says("section in config file") || says("needs the package rclone") || says("TMPDIR");
}

Failure verify_rows(const std::string& tar, Bytes passphrases) {
  auto parts = archive::find_parts(tar);
  if (!parts) return parts.failure();
  return verify_parts(sources_of(*parts), passphrases);
}

}  // namespace

Epoch RemoteStore::known_end() const {
  const meta::Archive* known = notebook_.known().archive(meta::name_of_place(view::printable(place_)), true);
  return known == nullptr ? 0 : known->reported;
}

Result<archive::RemoteBackups> RemoteStore::list(const std::string& cluster, bool is_trial) {
  meta::Inspection found = begin();
  auto backups = archive::list_backups(remote_, cluster);
  const std::string& own = notebook_.cluster();
  if (own.empty() || (!cluster.empty() && cluster != own)) return backups;
  if (backups) {
    backups->describe(own, notebook_.known(), &found);
  } else {
    if (!is_trial || is_fault_of_this_host(backups.failure())) return backups;
    found.is_listed = true;
    found.trouble = backups.failure().sentence();
  }
  if (const Epoch end = known_end(); backups && end != 0) {
    const auto segments = archive::list_segments(remote_, own);
    if (segments) found.holes = archive::holes_of(*segments, end);
  }
  notebook_.tell(found);
  return backups;
}

void RemoteStore::judge(const archive::Manifest& backup, CopyState state, const Failure& why) {
  meta::Inspection found = begin();
  if (backup.partial || backup.cluster != notebook_.cluster()) return;
  found.judged.push_back(backup.copy(found.place, state, why ? why.sentence() : ""));
  notebook_.tell(found);
}

void RemoteStore::await(const BackupRow& backup) {
  (void)begin();
  archive::Manifest manifest = manifest_of(backup, 0);
  manifest.cluster = notebook_.cluster();
  manifest.ended_s = os::unix_now_ns() / kSecond;
  judge(manifest, CopyState::awaited);
}

Result<RemoteStore::Upload> RemoteStore::send(OwnBackups& own, const BackupRow& backup, archive::Manifest manifest) {
  RemoteParts parts;
  if (Failure failure = own.find(backup, &parts)) return failure;
  const auto config = admin::read_config(tool_);
  if (!config) return config.failure();
  const auto recipient = feed::PartReader(parts.front()).recipient();
  if (!recipient) return recipient.failure();
  manifest.encrypted = !recipient->empty();
  manifest.bytes = tar_size(parts);
  manifest.written_ms = written_ms(sources_of(parts));
  const auto tar = [&](const archive::Sink& sink) { return write_tar(parts, manifest.started_s, sink); };
  if (Failure failure = archive::upload_backup(remote_, &manifest, tar, config->text, {true, *recipient}))
    return failure;
  checked_.erase(manifest.path(""));
  judge(manifest, CopyState::stored);
  return Upload{std::move(manifest), true};
}

Result<RemoteStore::Upload> RemoteStore::upload(OwnBackups& own, const BackupRow& backup, Clear clear) {
  const auto cluster = own.cluster();
  if (!cluster) return cluster.failure();
  const archive::Manifest manifest = manifest_of(backup, (*cluster)->catalog()->cluster_id);
  const auto stored = list(manifest.cluster, true);
  const auto fail = [&](Failure failure) {
    const std::string place = begin().place;
    const meta::Copy* known = notebook_.known().copy(place, backup.id);
    if (known == nullptr || known->state == CopyState::awaited || known->state == CopyState::missing)
      judge(manifest, CopyState::missing, failure);
    return failure;
  };
  if (!stored) return fail(stored.failure());
  if (clear == Clear::like_newest && !backup.encrypted && !stored->usable.empty() && stored->usable.front().encrypted) {
    return fail({Error::illegal_change,
                 fmt::format("the remote's backups are encrypted, and backup {0} is not; repeat with --encrypt, or "
                             "upload it all the same with 'ndb-mgm backup fetch {0} --remote'",
                             backup.id)});
  }
  const auto is_it = [&](const archive::Manifest& other) { return other.path("") == manifest.path(""); };
  if (const auto there = std::ranges::find_if(stored->usable, is_it); there != stored->usable.end()) {
    Failure damage = check(*there);
    if (!damage) damage = archive::Download(remote_).check_config(*there);
    if (!damage) return Upload{*there, false};
    if (!archive::is_damage(damage)) return damage;
    if (const Failure failure = own.check(backup))
      return {failure.error,
              fmt::format("{}, and so is the cluster's copy: {}", damage.sentence(), failure.sentence())};
    tool_.note("warning: " + damage.sentence() + "; it is uploaded again");
  } else {
    await(backup);
  }
  auto sent = send(own, backup, manifest);
  if (!sent) return fail(sent.failure());
  return sent;
}

Failure RemoteStore::conclude(const archive::Manifest& backup, Failure failure) {
  if (failure && !archive::is_damage(failure)) return failure;
  judge(backup, failure ? CopyState::damaged : CopyState::verified, failure);
  checked_[backup.path("")] = failure;
  return failure;
}

Failure RemoteStore::check(const archive::Manifest& backup) {
  const auto known = checked_.find(backup.path(""));
  if (known != checked_.end()) return known->second;
  return conclude(backup, archive::Download(remote_).get_backup(backup));
}

Failure RemoteStore::verify(const archive::Manifest& backup, Bytes passphrases) {
  archive::Download download(remote_);
  Failure config = download.get_config(backup, passphrases).failure();
  if (config && !archive::is_damage(config)) return config;  // such as a wrong passphrase, before a long download
  Failure failure = download.get_backup(backup);
  if (!failure) failure = verify_rows(download.file_of(backup.path(archive::kTarSuffix)), passphrases);
  if (Failure damage = conclude(backup, std::move(failure))) return damage;
  return config;
}

Result<RemoteStore::Reach> RemoteStore::verify_archive(const archive::Manifest& backup, Bytes passphrases) {
  meta::Inspection found = begin();
  const bool is_own = backup.cluster == notebook_.cluster();
  archive::Download download(remote_);
  const Failure unread = download.get_archive(backup, {});
  if (unread && !archive::is_damage(unread)) return unread;
  const std::vector<meta::Span> spans = archive::spans_of(download.segments());
  const Epoch end = std::max(is_own ? known_end() : 0, spans.empty() ? 0 : spans.back().epoch);
  const std::uint64_t cluster = std::strtoull(backup.cluster.c_str(), nullptr, 16);
  const auto reach = archive::read_reach(download.archive(), cluster, backup.epoch, end, passphrases);
  if (!reach) return reach.failure();
  reach->describe(&found);
  if (is_own) notebook_.tell(found);
  return Reach{*reach, !download.cut_end().empty()};
}

Failure RemoteStore::open_config(const archive::Manifest& backup, Bytes passphrases) const {
  return archive::Download(remote_).get_config(backup, passphrases).failure();
}

std::uint64_t RemoteStore::verify_earlier(const std::vector<archive::Manifest>& all, Bytes passphrases) {
  for (const archive::Manifest& backup : all) {
    const bool is_own = backup.cluster == (notebook_.cluster().empty() ? all.front().cluster : notebook_.cluster());
    if (backup.partial || !is_own || check(backup)) continue;
    (void)verify_archive(backup, passphrases);  // the check shows its holes
    return backup.id;
  }
  return 0;
}

Failure RemoteStore::mend_archive(const std::string& spool, Bytes passphrases) {
  const archive::ArchiveFiles files(spool);
  const archive::UploadState uploaded = files.upload_state();
  meta::Inspection found = begin();
  if (notebook_.cluster().empty() || archive::Remote::normalised(uploaded.remote) != place_) return {};
  archive::Mender mender(files, remote_, notebook_.cluster(), notebook_.known().archive(found.place, true));
  Failure failure = mender.run(uploaded.epoch, passphrases, &found);
  notebook_.tell(found);
  if (!found.read.empty())
    tool_.note(fmt::format("warning: '{}' had lost segments of the archive, which are uploaded again", place_));
  return failure;
}

// It has been verified, or is older than all that the cluster remembers, and so has counted before.
bool RemoteStore::counts_unread(const archive::Manifest& backup) {
  if (backup.partial || backup.cluster != notebook_.cluster()) return true;  // the cluster keeps no record of those
  const std::string place = meta::name_of_place(view::printable(place_));
  std::size_t newer = 0;
  for (const meta::Copy& copy : notebook_.known().copies) {
    if (copy.remote != place) continue;
    if (copy.epoch == backup.epoch && copy.state == CopyState::damaged) return false;
    if (copy.epoch == backup.epoch && copy.state == CopyState::verified) return true;
    if (copy.epoch > backup.epoch && copy.state == CopyState::verified) newer++;
  }
  return newer >= meta::kCopiesOfPlaceMax;
}

Result<archive::Pruned> RemoteStore::prune(const archive::RemoteBackups& backups, std::uint64_t keep, bool dry_run) {
  const auto is_intact = [&](const archive::Manifest& backup, bool is_newest) {
    if (!is_newest && counts_unread(backup)) return true;
    const Failure failure = check(backup);
    if (failure) tool_.note(fmt::format("warning: backup {} does not count: {}", backup.id, failure.sentence()));
    return !failure;
  };
  auto pruned = archive::prune_remote(remote_, backups, keep, dry_run, is_intact);
  if (!pruned || dry_run) return pruned;
  meta::Inspection found = begin();
  for (const archive::Manifest& backup : pruned->backups) {
    if (backup.cluster == notebook_.cluster() && notebook_.known().copy(found.place, backup.id) != nullptr)
      found.judged.push_back(backup.copy(found.place, CopyState::pruned));
  }
  if (!found.judged.empty()) notebook_.tell(found);
  return pruned;
}

void print_remote_backups(const Tool& tool, const std::vector<archive::Manifest>& backups) {
  if (tool.json()) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", false);
    view::write_json(j.name("backups"), backups);
    return print_line(j.end_object().text());
  }
  const bool people = tool.format() == Format::table;
  if (people && backups.empty()) return print_line("there is no backup in this remote");
  Table table({"id", "cluster", "ended", "tables", "rows", "size", "epoch"});
  for (const archive::Manifest& b : backups) {
    table.row({std::to_string(b.id), b.cluster, show_when(b.ended_s), b.partial ? "some" : "all",
               people ? show_count(b.rows) : std::to_string(b.rows),
               people ? show_bytes(b.bytes) : std::to_string(b.bytes), std::to_string(b.epoch)});
  }
  table.print(tool.format());
}

}  // namespace ndb::cli
