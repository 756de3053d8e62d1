#include "archive/mender.h"

#include <span>

#include "archive/remote_backups.h"
#include "feed/manifest.h"
#include "os/files.h"

namespace ndb::archive {
namespace {

bool covers(const std::vector<meta::Span>& spans, Epoch after, Epoch epoch) {
  return std::ranges::any_of(spans, [&](const meta::Span& span) { return span.since <= after && epoch <= span.epoch; });
}

// It replaces a damaged object only under the same name.
Epoch definitions_of(const std::vector<RemoteSegment>& listed, const RemoteSegment& segment) {
  for (const RemoteSegment& other : listed) {
    if (other.after == segment.after && other.epoch == segment.epoch) return other.definitions;
  }
  return 0;
}

}  // namespace

Result<SpooledSegment> read_spooled(const ArchiveFiles& files, const std::string& name, Bytes passphrases) {
  const std::string path = files.path(name);
  auto content = os::read_file(path, SIZE_MAX);
  if (!content) return content.failure();
  feed::MemoryPart part(path, *content);
  feed::PartReader reader(part);
  feed::PartHead head;
  feed::PartEnd end;
  if (Failure failure = feed::open_part(reader, part.name(), passphrases, &head, &end)) return failure;
  RemoteSegment segment{.after = end.since, .epoch = end.epoch, .bytes = content->size()};
  if (Failure failure = reader.read(reader.blocks().front(), &segment.time_ms).failure()) return failure;
  return SpooledSegment{segment, std::move(*content)};
}

Result<Epoch> Mender::oldest_backup() const {
  const auto backups = list_backups(remote_, cluster_);
  if (!backups) return backups.failure();
  std::optional<Epoch> whole;
  std::optional<Epoch> partial;
  for (const Manifest& backup : backups->usable) {
    std::optional<Epoch>& oldest = backup.partial ? partial : whole;
    oldest = std::min<Epoch>(oldest.value_or(backup.epoch), backup.epoch);
  }
  return whole.value_or(partial.value_or(0));  // as prune_remote() decides
}

bool Mender::is_in_remote(Epoch after, Epoch epoch) const {
  if (!covers(listed_, after, epoch)) return false;
  return known_ == nullptr || after >= known_->reported ||
         covers(known_->spans, after, std::min(epoch, known_->reported));
}

Failure Mender::run(Epoch uploaded, Bytes passphrases, meta::Inspection* found) {
  const auto segments = list_segments(remote_, cluster_);
  if (!segments) return segments.failure();
  listed_ = spans_of(*segments);
  std::ranges::copy(holes_of(*segments, uploaded), std::back_inserter(found->holes));
  const std::vector<std::string> names = files_.segments();
  std::optional<Epoch> needed;
  std::vector<RemoteSegment> mended;
  for (std::size_t i = 0; i < names.size(); i++) {
    const Epoch after = epoch_before_segment(names[i]);
    const Epoch next = i + 1 < names.size() ? std::min(epoch_before_segment(names[i + 1]), uploaded) : uploaded;
    if (after >= uploaded || is_in_remote(after, next)) continue;
    if (!needed) {
      const auto oldest = oldest_backup();
      if (!oldest) return oldest.failure();
      needed = *oldest;
    }
    if (next < *needed) continue;
    auto segment = read_spooled(files_, names[i], passphrases);
    if (!segment || segment->about.epoch > uploaded || is_in_remote(after, segment->about.epoch)) continue;
    feed::MemoryPart part(names[i], segment->content);
    if (feed::PartReader(part).check_blocks()) continue;  // the hole stays
    segment->about.definitions = definitions_of(*segments, segment->about);
    if (Failure failure = remote_.put(archive_folder(cluster_) + segment->about.name(), segment->content))
      return failure;
    mended.push_back(segment->about);
  }
  const std::vector<meta::Span> spans = spans_of(mended);
  std::ranges::copy(std::span(spans).last(std::min(spans.size(), meta::kSpansMax)), std::back_inserter(found->read));
  return {};
}

}  // namespace ndb::archive
