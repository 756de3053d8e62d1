#include "backup_own.h"

#include "archive/archive_files.h"
#include "archive/archive_reach.h"
#include "archive/part_files.h"
#include "disk/backup_directory.h"
#include "os/files.h"

namespace ndb::cli {
namespace {

constexpr std::string_view kMountQuestion = "has every host mounted";

// Empty unless this host has all of them.
std::vector<archive::FilePart> parts_on_this_host(const BackupRow& backup) {
  auto parts = archive::find_parts(backup.directory + "/" + feed::directory_of(backup.id));
  if (!parts) return {};
  std::uint64_t bytes = 0;
  for (const archive::FilePart& part : *parts) bytes += part.size();
  if (bytes != backup.bytes) return {};
  return std::move(*parts);
}

}  // namespace

bool is_on_this_host(const meta::Archive& archive, const BackupRow& backup) {
  if (archive.is_remote) return false;
  if (archive.host == os::host_name()) return true;
  const bool is_beside = archive.place == place_of_directory(backup.directory);
  return is_beside && os::is_directory(archive.place + "/" + feed::directory_of(backup.id));
}

archive::Manifest manifest_of(const BackupRow& backup, std::uint64_t cluster) {
  archive::Manifest m{.cluster = hex(cluster),
                      .id = backup.id,
                      .epoch = backup.epoch,
                      .rows = backup.rows,
                      .started_s = backup.started_s,
                      .ended_s = backup.ended_s,
                      .partial = backup.tables.has_value(),
                      .tables = {}};
  if (backup.tables) m.tables.assign(backup.tables->begin(), backup.tables->end());
  return m;
}

bool is_unshared(const Failure& failure) { return failure.text.contains(kMountQuestion); }

bool is_own_damage(const Failure& failure) {
  const bool is_from_node = failure.text.find("' from node ") != std::string::npos;
  return archive::is_damage(failure) || (failure.error == Error::os_failed && is_from_node);
}

Result<client::Cluster*> OwnBackups::cluster() {
  if (!cluster_) cluster_ = connect_cluster(tool_.connectstring);
  if (!*cluster_) return cluster_->failure();
  return (**cluster_).get();
}

Failure OwnBackups::find(const BackupRow& backup, RemoteParts* parts) {
  const auto connected = cluster();
  if (!connected) return connected.failure();
  return find_parts(**connected, backup, parts);
}

Failure OwnBackups::find_together(const BackupRow& backup, RemoteParts* parts) {
  if (backup.directory.empty()) return find(backup, parts);
  const auto connected = cluster();
  if (!connected) return connected.failure();
  Failure unanswered;
  for (const NodeId node : nodes_with_backups(*(*connected)->catalog())) {
    const Failure failure = find_parts(**connected, backup, parts, node);
    if (!failure) return {};
    if (!is_own_damage(failure)) unanswered = failure;
  }
  if (Failure missing = find(backup, parts)) return missing;
  if (unanswered) return unanswered;
  return {Error::verify_failed, fmt::format("no data node sees all parts of backup {}; {} '{}'?", backup.id,
                                            kMountQuestion, backup.directory)};
}

// The data nodes may all see the same wrong directory. This host then has an earlier backup that they do not see.
Failure OwnBackups::check_beside_earlier(const BackupRow& backup) {
  if (backup.directory.empty()) return {};
  const std::set<std::uint64_t> here = os::BackupDirectory::backups_in(backup.directory);
  if (here.empty() || here.contains(backup.id)) return {};
  const auto all = read_backups(tool_);
  if (!all) return all.failure();
  const auto earlier = std::ranges::find_if(*all, [&](const BackupRow& other) {
    if (!other.kept() || other.epoch > backup.epoch) return false;
    if (place_of_directory(other.directory) != place_of_directory(backup.directory)) return false;
    return !parts_on_this_host(other).empty();
  });
  RemoteParts parts;
  if (earlier == all->end() || !is_own_damage(find_together(*earlier, &parts))) return {};
  return {Error::verify_failed, fmt::format("backup {} is not in the directory that has backup {}; {} '{}'?", backup.id,
                                            earlier->id, kMountQuestion, backup.directory)};
}

// A backup is tested although its directory is not shared, because `fetch` can still collect it.
Failure OwnBackups::with_parts(const BackupRow& backup, const PartsTest& test) {
  RemoteParts parts;
  Failure failure = find_together(backup, &parts);
  if (is_unshared(failure)) {  // or the data nodes may not read each other's files
    std::vector<archive::FilePart> files = parts_on_this_host(backup);
    if (!files.empty()) return test(sources_of(files));
  }
  if (!failure) failure = check_beside_earlier(backup);
  if (failure && !is_unshared(failure)) return failure;
  if (Failure damage = test(sources_of(parts))) return damage;
  if (failure) return failure;
  for (const RemotePart& part : parts) {
    if (part.damaged_at() == 0) continue;
    tool_.note(fmt::format("warning: {} is damaged on node {}, but its copy on node {} is not", part.name(),
                           part.damaged_at(), part.node()));
  }
  return {};
}

Failure OwnBackups::look_for(const BackupRow& backup) {
  return with_parts(backup, [](const PartSources&) { return Failure{}; });
}

bool OwnBackups::is_verified(const BackupRow& backup) {
  (void)notebook_.begin({}, false);
  const meta::Copy* copy = notebook_.known().copy({}, backup.id);
  return copy != nullptr && copy->state == meta::CopyState::verified;
}

bool OwnBackups::is_verified_in_remote(const BackupRow& backup) {
  (void)notebook_.begin({}, false);
  return std::ranges::any_of(notebook_.known().copies, [&](const meta::Copy& copy) {
    return !copy.remote.empty() && copy.epoch == backup.epoch && copy.state == meta::CopyState::verified;
  });
}

Failure OwnBackups::read(const BackupRow& backup, const PartsTest& test, meta::CopyState if_good) {
  meta::Inspection found = notebook_.begin({}, false);
  std::uint64_t time_ms = 0;
  Failure failure = with_parts(backup, [&](const PartSources& parts) {
    time_ms = written_ms(parts);
    return test(parts);
  });
  if (backup.tables || (failure && !is_own_damage(failure))) return failure;
  meta::Copy copy{{}, backup.id, backup.epoch, 0, meta::CopyState::damaged};
  if (failure) {
    copy.trouble = failure.sentence();
  } else {
    copy.state = if_good;
    copy.time_ms = time_ms;
  }
  found.judged.push_back(std::move(copy));
  notebook_.tell(found);
  return failure;
}

Failure OwnBackups::check(const BackupRow& backup) {
  if (!checked_.contains(backup.id)) checked_[backup.id] = read(backup, check_parts, meta::CopyState::verified);
  return checked_.at(backup.id);
}

Failure OwnBackups::open(const BackupRow& backup, Bytes passphrases) {
  RemoteParts parts;
  if (Failure failure = find(backup, &parts)) return failure;
  return parts.empty() ? Failure{Error::no_such_backup, {}} : feed::PartReader(parts.front()).open(passphrases);
}

Failure OwnBackups::verify(const BackupRow& backup, Bytes passphrases) {
  const auto test = [&](const PartSources& parts) { return verify_parts(parts, passphrases); };
  Failure failure = read(backup, test, meta::CopyState::verified);
  if (!failure) checked_[backup.id] = {};
  return failure;
}

void OwnBackups::note_pruned(const std::string& directory) {
  meta::Inspection found = notebook_.begin(directory, false);
  const std::vector<std::string> segments = archive::ArchiveFiles(directory).segments();
  if (segments.empty() || notebook_.known().archive(found.place, false) == nullptr) return;
  found.holes.push_back({0, archive::epoch_before_segment(segments.front()), 0});
  notebook_.tell(found);
}

Failure OwnBackups::note_complete(const BackupRow& backup) {
  (void)notebook_.begin({}, false);
  if (notebook_.cluster().empty()) return {};
  if (backup.tables && backup.directory.empty()) return {};
  return read(
      backup, [](const PartSources&) { return Failure{}; }, meta::CopyState::stored);
}

std::vector<std::string> OwnBackups::verify_archives(const BackupRow& backup, Bytes passphrases) {
  std::vector<std::string> holes;
  (void)notebook_.begin({}, false);
  const std::vector<meta::Archive> archives = notebook_.known().archives;
  const std::uint64_t cluster_id = std::strtoull(notebook_.cluster().c_str(), nullptr, 16);
  for (const meta::Archive& known : archives) {
    if (!is_on_this_host(known, backup) || known.reported < backup.epoch) continue;
    const archive::ArchiveFiles files(known.place);
    const auto reach = archive::read_reach(files.directory(), cluster_id, backup.epoch, known.reported, passphrases);
    if (!reach) continue;  // it may need another passphrase or another user
    meta::Inspection found = notebook_.begin(known.place, false);
    reach->describe(&found);
    notebook_.tell(found);
    const bool begins_later = !reach->damage && !known.spans.empty() && backup.epoch < known.spans.front().since;
    if (!reach->has_hole() || begins_later) continue;
    holes.push_back(fmt::format("the archive in '{}' has a gap after epoch {}{}", known.place, reach->span.epoch,
                                reach->damage ? ": " + reach->damage.sentence() : ""));
  }
  return holes;
}

std::uint64_t OwnBackups::verify_earlier(const std::vector<BackupRow>& all, const BackupRow& damaged,
                                         Bytes passphrases) {
  for (const BackupRow& backup : all) {
    const bool is_beside = place_of_directory(backup.directory) == place_of_directory(damaged.directory);
    if (!backup.kept() || backup.tables || backup.epoch > damaged.epoch || backup.id == damaged.id || !is_beside)
      continue;
    if (check(backup)) continue;
    (void)verify_archives(backup, passphrases);  // the check shows the holes
    return backup.id;
  }
  return 0;
}

}  // namespace ndb::cli
