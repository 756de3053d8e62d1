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
  std::vector<Manifest> usable;       // the newest first
  std::vector<std::string> unusable;  // a sentence for each other manifest
  Failure damage;                     // one of those is the newest of its cluster
  Remote::Listing objects;            // by their paths
};
Result<RemoteBackups> list_backups(const Remote& remote, const std::string& cluster);  // empty: of all clusters
// The whole ones, by `after`. *cut_end: the name of a truncated one that reaches beyond them all.
Result<std::vector<RemoteSegment>> list_segments(const Remote& remote, const std::string& cluster,
                                                 std::string* cut_end = nullptr);

// `tar` has manifest.bytes bytes. `seal` is for the configuration.
Failure upload_backup(const Remote& remote, Manifest manifest, const Source& tar, Bytes config,
                      const feed::SealOptions& seal);

struct Pruned {
  std::vector<std::uint64_t> backups;
  std::size_t archive_files = 0;
};
// Keeps `keep` backups of each cluster and each choice of tables, and the segments that follow the oldest full one.
Result<Pruned> prune_remote(const Remote& remote, const RemoteBackups& backups, std::uint64_t keep, bool dry_run);

}  // namespace ndb::archive
