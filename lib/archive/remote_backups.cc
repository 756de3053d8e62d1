#include "archive/remote_backups.h"

#include <algorithm>
#include <set>

#include "archive/download.h"
#include "base/hash.h"
#include "view/json_records.h"

namespace ndb::archive {
namespace {

Result<Manifest> read_manifest(const Download& download, const std::string& path, const Remote::Listing& objects) {
  const auto text = os::read_file(download.file_of(path), kManifestBytesMax);
  if (!text) return {Error::no_such_backup, "the remote does not hand out its manifest"};
  auto manifest = Manifest::parse(*text);
  if (!manifest) return manifest;
  if (manifest->path(kManifestSuffix) != path) return {Error::bad_message, "it describes another backup"};
  const auto tar = objects.find(manifest->path(kTarSuffix));
  if (tar == objects.end()) return {Error::verify_failed, "its tar file is missing"};
  if (tar->second == manifest->bytes) return manifest;
  return {Error::verify_failed, fmt::format("its tar file has {} bytes instead of {}", tar->second, manifest->bytes)};
}

std::vector<RemoteSegment> segments_in(const Remote::Listing& listing) {
  std::vector<RemoteSegment> segments;
  for (const auto& [name, size] : listing) {
    const auto segment = RemoteSegment::parse(name);
    if (segment && segment->bytes == size) segments.push_back(*segment);
  }
  std::ranges::stable_sort(segments, {}, &RemoteSegment::after);
  return segments;
}

// The last segment stays, because an archiver with an empty spool continues from it.
std::vector<std::string> outdated_in_archive(const Remote::Listing& listing, Epoch oldest_backup) {
  const std::vector<RemoteSegment> segments = segments_in(listing);
  if (segments.empty()) return {};
  const Epoch needed = std::min(oldest_backup, std::ranges::max(segments, {}, &RemoteSegment::epoch).epoch);
  Epoch first_definitions = needed;
  for (const RemoteSegment& s : segments) {
    if (s.epoch >= needed && s.definitions != 0) first_definitions = std::min(first_definitions, s.definitions);
  }
  std::vector<std::string> names;
  for (const auto& [name, size] : listing) {
    if (const auto segment = RemoteSegment::parse(name)) {
      if (segment->epoch < needed) names.push_back(name);
    } else if (name >= definitions_name(0) && name < definitions_name(first_definitions)) {
      names.push_back(name);
    }
  }
  return names;
}

// What interrupted uploads and prunes have left. An upload under way is of a later backup than the oldest one.
void add_orphans(const Remote::Listing& objects, const Manifest& oldest, std::vector<std::string>* paths) {
  const auto end = objects.lower_bound(oldest.path(""));
  for (auto object = objects.lower_bound(backups_folder(oldest.cluster) + "0"); object != end; ++object) {
    const std::string& path = object->first;
    if (!path.ends_with(kTarSuffix) && !path.ends_with(kConfigSuffix)) continue;
    if (!objects.contains(path.substr(0, path.rfind('.')) + kManifestSuffix)) paths->push_back(path);
  }
}

struct Removal {
  Pruned pruned;
  std::vector<std::string> manifests, contents;
};

// Backups before the oldest one whose tar file is lost. One whose manifest cannot be read may still be whole.
void add_ruins(const RemoteBackups& all, const Manifest& oldest, Removal* removal) {
  const auto end = all.reasons.lower_bound(oldest.path(""));
  for (auto ruin = all.reasons.lower_bound(backups_folder(oldest.cluster)); ruin != end; ++ruin) {
    if (ruin->second.error != Error::verify_failed) continue;
    const std::string stem = ruin->first.substr(0, ruin->first.rfind('.'));
    removal->manifests.push_back(ruin->first);
    removal->contents.insert(removal->contents.end(), {stem + kTarSuffix, stem + kConfigSuffix});
  }
}

// `own`: the backups of one cluster, the newest first.
void plan_removal(const RemoteBackups& all, const std::vector<Manifest>& own, const Remote::Listing& archive,
                  std::uint64_t keep, const IsIntact& is_intact, Removal* removal) {
  std::map<std::vector<std::string>, std::uint64_t> counted;  // by their tables
  const Manifest* oldest = nullptr;                           // that stays; of all tables if there is such a one
  for (const Manifest& backup : own) {
    std::uint64_t& newer = counted[backup.tables];
    if (newer >= keep) {
      removal->pruned.backups.push_back(backup);
      removal->manifests.push_back(backup.path(kManifestSuffix));
      removal->contents.insert(removal->contents.end(), {backup.path(kTarSuffix), backup.path(kConfigSuffix)});
      continue;
    }
    if (is_intact(backup, newer == 0)) newer++;
    if (oldest == nullptr || !backup.partial || oldest->partial) oldest = &backup;
  }
  // An unusable backup may be the last whole one, and become readable again.
  const bool is_in_doubt =
      oldest == nullptr || counted[oldest->tables] == 0 || (oldest->partial && !all.unusable.empty());
  if (is_in_doubt) return;
  add_orphans(all.objects, *oldest, &removal->contents);
  if (counted[{}] >= keep) add_ruins(all, *oldest, removal);
  for (const std::string& name : outdated_in_archive(archive, oldest->epoch)) {
    removal->contents.push_back(archive_folder(oldest->cluster) + name);
    removal->pruned.archive_files++;
  }
}

}  // namespace

Result<Remote::Listing> list_backup_objects(const Remote& remote, const std::string& cluster) {
  const auto folders = cluster.empty() ? remote.list("") : Remote::Listing{{cluster + "/", 0}};
  if (!folders) return folders.failure();
  Remote::Listing objects;
  for (const auto& [folder, unused] : *folders) {
    const std::string id = folder.substr(0, folder.size() - 1);
    if (!folder.ends_with('/') || !is_cluster_id(id)) continue;
    const auto listing = remote.list(backups_folder(id));
    if (!listing) return listing.failure();
    for (const auto& [name, size] : *listing) objects[backups_folder(id) + name] = size;
  }
  return objects;
}

Result<RemoteBackups> list_backups(const Remote& remote, const std::string& cluster) {
  auto objects = list_backup_objects(remote, cluster);
  if (!objects) return objects.failure();
  return read_manifests(remote, std::move(*objects));
}

Result<RemoteBackups> read_manifests(const Remote& remote, Remote::Listing objects) {
  std::vector<std::string> paths;
  for (const auto& [path, size] : objects) {
    if (path.ends_with(kManifestSuffix) && size <= kManifestBytesMax) paths.push_back(path);
  }
  Download download(remote);
  const Failure unread = download.get(paths);
  if (unread && !is_damage(unread)) return unread;
  RemoteBackups backups{{}, {}, {}, std::move(objects), {}};
  for (const std::string& path : paths) {
    if (auto manifest = read_manifest(download, path, backups.objects)) {
      backups.usable.push_back(std::move(*manifest));
    } else {
      backups.unusable.push_back(fmt::format("'{}' is no usable backup: {}", view::printable(remote.place_of(path)),
                                             manifest.failure().sentence()));
      backups.reasons[path] = manifest.failure();
      const std::string folder = path.substr(0, path.find('/'));
      const auto is_newer = [&](const std::string& other) { return other > path && other.starts_with(folder); };
      if (std::ranges::none_of(paths, is_newer)) backups.damage = {Error::verify_failed, backups.unusable.back()};
    }
  }
  std::ranges::sort(backups.usable, std::greater(), [](const Manifest& m) { return std::pair(m.ended_s, m.epoch); });
  return backups;
}

void RemoteBackups::describe(const std::string& cluster, const meta::Protection& known, meta::Inspection* found) const {
  found->is_listed = true;
  for (const Manifest& backup : usable) {
    if (backup.cluster != cluster || backup.partial || found->listed.size() == meta::kCopiesMax) continue;
    found->listed.push_back(backup.copy(found->place, meta::CopyState::stored));
  }
  for (meta::Copy copy : known.copies) {
    const Manifest name{.cluster = cluster, .id = copy.backup, .epoch = copy.epoch, .tables = {}};
    const auto reason = reasons.find(name.path(kManifestSuffix));
    if (copy.remote != found->place || !copy.is_good() || reason == reasons.end()) continue;
    copy.state = meta::CopyState::damaged;
    copy.trouble = reason->second.sentence();
    found->judged.push_back(std::move(copy));
  }
}

Result<std::vector<RemoteSegment>> list_segments(const Remote& remote, const std::string& cluster,
                                                 std::string* cut_end) {
  const auto listing = remote.list(archive_folder(cluster));
  if (!listing) return listing.failure();
  std::vector<RemoteSegment> whole = segments_in(*listing);
  if (cut_end == nullptr) return whole;
  const Epoch end = whole.empty() ? 0 : std::ranges::max(whole, {}, &RemoteSegment::epoch).epoch;
  for (const auto& [name, size] : *listing) {
    if (const auto segment = RemoteSegment::parse(name); segment && segment->epoch > end) *cut_end = name;
  }
  return whole;
}

Failure upload_backup(const Remote& remote, Manifest* manifest, const Source& tar, Bytes config,
                      const feed::SealOptions& seal) {
  const Source summed = [&](const Sink& sink) {
    manifest->crc32c = 0;
    return tar([&](Bytes piece) {
      manifest->crc32c = crc32c(piece, manifest->crc32c);
      return sink(piece);
    });
  };
  if (Failure failure = remote.put(manifest->path(kTarSuffix), manifest->bytes, summed)) return failure;
  feed::PartEncoder encoder({}, seal);
  std::string sealed(encoder.begin());
  sealed += encoder.block(feed::BlockKind::head, 0, config);
  sealed += encoder.end(0);
  if (Failure failure = remote.put(manifest->path(kConfigSuffix), sealed)) return failure;
  return remote.put(manifest->path(kManifestSuffix), view::json_of_record(*manifest) + "\n");
}

Result<Pruned> prune_remote(const Remote& remote, const RemoteBackups& backups, std::uint64_t keep, bool dry_run,
                            const IsIntact& is_intact) {
  std::map<std::string, std::vector<Manifest>> by_cluster;
  for (const Manifest& backup : backups.usable) by_cluster[backup.cluster].push_back(backup);
  Removal removal;
  for (auto& [cluster, own] : by_cluster) {
    std::ranges::sort(own, std::greater(), &Manifest::epoch);  // a clock may have been wrong
    const auto archive = remote.list(archive_folder(cluster));
    if (!archive) return archive.failure();
    Removal at_most;
    plan_removal(
        backups, own, *archive, keep, [](const Manifest&, bool) { return true; }, &at_most);
    if (!at_most.contents.empty()) plan_removal(backups, own, *archive, keep, is_intact, &removal);
  }
  if (dry_run) return removal.pruned;
  if (Failure failure = remote.remove(removal.manifests)) return failure;
  if (Failure failure = remote.remove(removal.contents)) return failure;
  return removal.pruned;
}

}  // namespace ndb::archive
