#include "archive/archive_reach.h"

#include "archive/archive_files.h"
#include "archive/archive_position.h"
#include "archive/part_files.h"
#include "archive/remote_backups.h"
#include "feed/changes.h"

namespace ndb::archive {
namespace {

// A search for later commits downloads no more than this, or one segment.
constexpr std::size_t kSearchedSegmentsMax = 32;
constexpr std::uint64_t kSearchedBytesMax = 16U << 20U;

std::vector<std::string> segments_from(const std::string& archive, Epoch epoch) {
  const auto names = os::list_directory(archive);
  return names ? feed::split_segments(*names, epoch).rest : std::vector<std::string>();
}

enum class Search : std::uint8_t { none, unreadable, found };

// Each segment is read by itself, so a gap hides nothing.
Search search_commit_after(const std::string& archive, std::uint64_t cluster, Epoch restored, Bytes passphrases) {
  Search result = Search::none;
  bool is_found = false;
  const auto look = [&](const feed::EntryHead& head, Bytes) {
    is_found = is_found || head.kind == feed::EntryKind::changes || head.kind == feed::EntryKind::event ||
               head.kind == feed::EntryKind::dropped;
    return Failure{};
  };
  const std::string folder = archive + "/";
  for (const std::string& name : segments_from(archive, restored)) {
    auto segment = FilePart::open(folder + name);
    feed::ArchiveReplay replay(cluster, std::max(restored, epoch_before_segment(name)), {}, look);
    const Failure failure = segment ? replay.read(*segment, passphrases) : segment.failure();
    if (is_found) return Search::found;
    if (failure && failure.error != Error::wrong_cluster) result = Search::unreadable;
  }
  return result;
}

}  // namespace

void ArchiveReach::describe(meta::Inspection* found) const {
  if (span.time_ms != 0) found->read.push_back(span);
  if (has_hole()) found->holes.push_back({span.epoch, resumes, span.time_ms});
}

Result<ArchiveReach> read_reach(const std::string& archive, std::uint64_t cluster, Epoch backup, Epoch end,
                                Bytes passphrases) {
  feed::ArchiveReplay replay(cluster, backup, {}, [](const feed::EntryHead&, Bytes) { return Failure{}; });
  const Failure failure = os::exists(archive) ? replay_segments(archive, passphrases, &replay) : Failure{};
  if (failure && !is_damage(failure)) return failure;
  ArchiveReach reach{{backup, replay.epoch(), replay.time_ms()}, 0, failure};
  for (const std::string& name : segments_from(archive, replay.epoch())) {
    const Epoch after = epoch_before_segment(name);
    if (after <= replay.epoch() || (!failure && !replay.gap())) continue;
    reach.resumes = after;
    return reach;
  }
  if (failure || end > replay.epoch()) reach.resumes = std::max(end, replay.epoch() + 1);
  return reach;
}

std::optional<LaterCommits> find_later_commits(const std::string& archive, std::uint64_t cluster, Epoch restored,
                                               Bytes passphrases) {
  const Search search = search_commit_after(archive, cluster, restored, passphrases);
  if (search == Search::none) return std::nullopt;
  ArchivePosition position;
  if (position.read(archive)) position = {};
  const bool is_known_to_end = position.head.epoch != 0 && position.head.epoch <= restored;
  const bool is_foreign = position.head.cluster != 0 && position.head.cluster != cluster;
  if (search == Search::unreadable && (is_known_to_end || is_foreign)) return std::nullopt;
  return LaterCommits{position.head.time_ms, search == Search::found};
}

std::optional<LaterCommits> find_later_commits(const Remote& remote, const std::string& cluster, Epoch restored,
                                               Bytes passphrases) {
  auto later = list_segments(remote, cluster);
  if (!later) return std::nullopt;
  std::erase_if(*later, [&](const RemoteSegment& segment) { return segment.epoch <= restored; });
  if (later->empty()) return std::nullopt;
  std::vector<RemoteSegment> searched;
  std::uint64_t bytes = 0;
  for (const RemoteSegment& segment : *later) {
    if (searched.size() == kSearchedSegmentsMax || bytes >= kSearchedBytesMax) break;
    searched.push_back(segment);
    bytes += segment.bytes;
  }
  Download download(remote);
  const bool has_read_all = !download.get_segments(cluster, searched) && searched.size() == later->size();
  const std::uint64_t id = std::strtoull(cluster.c_str(), nullptr, 16);
  const Search search = search_commit_after(download.archive(), id, restored, passphrases);
  if (search == Search::none && has_read_all) return std::nullopt;
  return LaterCommits{spans_of(*later).back().time_ms, search == Search::found};
}

}  // namespace ndb::archive
