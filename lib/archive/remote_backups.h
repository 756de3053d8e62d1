// Stores, lists and prunes the backups and the archive in a remote. None of this needs a cluster.
//
//   upload   tar file, configuration  ||  manifest
//   prune    manifests  ||  tar files, configurations, segments
//
// An interruption leaves only objects that nothing refers to, and a later prune removes them.
#pragma once
#include "archive/remote.h"
#include "archive/remote_layout.h"

namespace ndb::archive {

struct RemoteBackups {
  std::vector<Manifest> usable;            // the newest first
  std::vector<std::string> unusable;       // a sentence for each other manifest
  Failure damage;                          // one of those is the newest of its cluster
  Remote::Listing objects;                 // by their paths
  std::map<std::string, Failure> reasons;  // why each of those is unusable, by its path

  // For the catalog, which knows only the backups of all tables.
  void describe(const std::string& cluster, const meta::Protection& known, meta::Inspection* found) const;
};
Result<RemoteBackups> list_backups(const Remote& remote, const std::string& cluster);  // empty: of all clusters
// The two steps of list_backups(). A manifest that the remote does not hand out hides no other.
Result<RemoteBackups> read_manifests(const Remote& remote, Remote::Listing objects);
Result<Remote::Listing> list_backup_objects(const Remote& remote, const std::string& cluster);
// The whole ones, by `after`. *cut_end: the name of a truncated one that reaches beyond them all.
Result<std::vector<RemoteSegment>> list_segments(const Remote& remote, const std::string& cluster,
                                                 std::string* cut_end = nullptr);

// `tar` has manifest->bytes bytes, and the manifest gets their checksum. `seal` is for the configuration.
Failure upload_backup(const Remote& remote, Manifest* manifest, const Source& tar, Bytes config,
                      const feed::SealOptions& seal);

struct Pruned {
  std::vector<Manifest> backups;
  std::size_t archive_files = 0;
};
// Keeps `keep` backups of each cluster and each choice of tables, and the segments that follow the oldest full one.
// Before it removes anything, it asks whether those that would stay are intact. The others stay, too, and do not count.
// `is_newest`: no newer one of its kind is intact, so this one must be read now.
using IsIntact = std::function<bool(const Manifest& backup, bool is_newest)>;
Result<Pruned> prune_remote(const Remote& remote, const RemoteBackups& backups, std::uint64_t keep, bool dry_run,
                            const IsIntact& is_intact);

}  // namespace ndb::archive
