#include "archive/remote_backups.h"

#include <algorithm>
#include <set>

#include "archive/download.h"
#include "base/hash.h"
#include "view/json_records.h"

namespace ndb::archive {
namespace {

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

Result<Manifest> read_manifest(const Download& download, const std::string& path, const Remote::Listing& objects) {
  const auto text = os::read_file(download.file_of(path), kManifestBytesMax);
  auto manifest = Manifest::parse(text ? *text : "");
  if (!manifest) return manifest;
  if (manifest->path(kManifestSuffix) != path) return {Error::bad_message, "it describes another backup"};
  const auto tar = objects.find(manifest->path(kTarSuffix));
  if (tar == objects.end()) return {Error::bad_message, "its tar file is missing"};
  if (tar->second == manifest->bytes) return manifest;
  return {Error::bad_message, fmt::format("its tar file has {} bytes instead of {}", tar->second, manifest->bytes)};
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

}  // namespace

Result<RemoteBackups> list_backups(const Remote& remote, const std::string& cluster) {
  auto objects = list_backup_objects(remote, cluster);
  if (!objects) return objects.failure();
  std::vector<std::string> paths;
  for (const auto& [path, size] : *objects) {
    if (path.ends_with(kManifestSuffix) && size <= kManifestBytesMax) paths.push_back(path);
  }
  Download download(remote);
  if (Failure failure = download.get(paths)) return failure;
  RemoteBackups backups{{}, {}, {}, std::move(*objects)};
  for (const std::string& path : paths) {
    if (auto manifest = read_manifest(download, path, backups.objects)) {
      backups.usable.push_back(std::move(*manifest));
    } else {
      backups.unusable.push_back(fmt::format("'{}' is no usable backup: {}", view::printable(remote.place_of(path)),
                                             manifest.failure().sentence()));
      const std::string folder = path.substr(0, path.find('/'));
      const auto is_newer = [&](const std::string& other) { return other > path && other.starts_with(folder); };
      if (std::ranges::none_of(paths, is_newer)) backups.damage = {Error::verify_failed, backups.unusable.back()};
    }
  }
  std::ranges::sort(backups.usable, std::greater(), [](const Manifest& m) { return std::pair(m.ended_s, m.epoch); });
  return backups;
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

Failure upload_backup(const Remote& remote, Manifest manifest, const Source& tar, Bytes config,
                      const feed::SealOptions& seal) {
  const Source summed = [&](const Sink& sink) {
    return tar([&](Bytes piece) {
      manifest.crc32c = crc32c(piece, manifest.crc32c);
      return sink(piece);
    });
  };
  if (Failure failure = remote.put(manifest.path(kTarSuffix), manifest.bytes, summed)) return failure;
  feed::PartEncoder encoder({}, seal);
  std::string sealed(encoder.begin());
  sealed += encoder.block(feed::BlockKind::head, 0, config);
  sealed += encoder.end(0);
  if (Failure failure = remote.put(manifest.path(kConfigSuffix), sealed)) return failure;
  return remote.put(manifest.path(kManifestSuffix), view::json_of_record(manifest) + "\n");
}

Result<Pruned> prune_remote(const Remote& remote, const RemoteBackups& backups, std::uint64_t keep, bool dry_run) {
  Pruned pruned;
  std::vector<std::string> manifests, contents;
  std::map<std::pair<std::string, std::vector<std::string>>, std::uint64_t> newer;
  std::map<std::string, Manifest> oldest;           // that stays, of each cluster; of all tables if there is such a one
  std::vector<Manifest> by_epoch = backups.usable;  // a clock may have been wrong
  std::ranges::sort(by_epoch, std::greater(), &Manifest::epoch);
  for (const Manifest& m : by_epoch) {
    if (newer[{m.cluster, m.tables}]++ < keep) {
      Manifest& so_far = oldest.try_emplace(m.cluster, m).first->second;
      if (!m.partial || so_far.partial) so_far = m;
      continue;
    }
    pruned.backups.push_back(m.id);
    manifests.push_back(m.path(kManifestSuffix));
    contents.insert(contents.end(), {m.path(kTarSuffix), m.path(kConfigSuffix)});
  }
  for (const auto& [cluster, backup] : oldest) {
    add_orphans(backups.objects, backup, &contents);
    const auto listing = remote.list(archive_folder(cluster));
    if (!listing) return listing.failure();
    for (const std::string& name : outdated_in_archive(*listing, backup.epoch)) {
      contents.push_back(archive_folder(cluster) + name);
      pruned.archive_files++;
    }
  }
  if (dry_run) return pruned;
  if (Failure failure = remote.remove(manifests)) return failure;
  if (Failure failure = remote.remove(contents)) return failure;
  return pruned;
}

}  // namespace ndb::archive
