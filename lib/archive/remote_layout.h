// The names and manifests of the objects in a remote (docs/internals/FORMATS.md, section 12). Pure.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"
#include "feed/archive.h"
#include "meta/protection.h"

namespace ndb::archive {

inline constexpr std::size_t kManifestBytesMax = std::size_t{1} << 20;
inline constexpr const char *kManifestSuffix = ".json", *kTarSuffix = ".tar", *kConfigSuffix = ".config";

bool is_cluster_id(std::string_view text);  // 16 hexadecimal digits
inline std::string backups_folder(const std::string& cluster) { return cluster + "/backups/"; }
inline std::string archive_folder(const std::string& cluster) { return cluster + "/archive/"; }
std::string definitions_name(Epoch epoch);  // names sort by epoch

// A backup exists in a remote once its manifest does.
struct Manifest {
  std::uint32_t format_version = 1;
  std::string cluster;
  std::uint64_t id = 0, epoch = 0, rows = 0;
  std::int64_t started_s = 0, ended_s = 0;
  std::uint64_t bytes = 0;   // of the tar file,
  std::uint32_t crc32c = 0;  // ... and its checksum
  bool encrypted = false, partial = false;
  std::vector<std::string> tables;  // of a partial backup
  std::uint64_t written_ms = 0;     // as its files say; 0 = unknown
  NDB_FIELDS(format_version, cluster, id, epoch, rows, started_s, ended_s, bytes, crc32c, encrypted, partial, tables,
             written_ms)

  static Result<Manifest> parse(std::string_view json);
  std::string path(std::string_view suffix) const;  // those of a cluster sort by epoch
  meta::Copy copy(const std::string& place, meta::CopyState state, std::string trouble = {}) const;
};

// All of this is in the segment's name, so a listing is enough to plan a restore.
struct RemoteSegment {
  Epoch after = 0, epoch = 0;
  std::uint64_t time_ms = 0;  // of `epoch`
  Epoch definitions = 0;      // names the object with the tables as of `epoch`; 0 = there is none
  std::uint64_t bytes = 0;    // an object of another size is an unfinished upload

  static std::optional<RemoteSegment> parse(std::string_view name);
  std::string name() const;
};

// The fewest segments that lead from a backup to a point; those of several archivers may overlap. If there is a gap,
// the chain ends with the first segment beyond it. REQUIRES: `all` is sorted by `after`.
std::vector<RemoteSegment> chain_of(const std::vector<RemoteSegment>& all, Epoch backup, feed::PointInTime until);
// What the segments cover, and what they lack of an archive that has reached the epoch `end`. REQUIRES: the same.
std::vector<meta::Span> spans_of(const std::vector<RemoteSegment>& all);
std::vector<meta::Hole> holes_of(const std::vector<RemoteSegment>& all, Epoch end);

}  // namespace ndb::archive
