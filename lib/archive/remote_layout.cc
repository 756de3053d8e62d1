#include "archive/remote_layout.h"

#include <span>

#include "view/json_records.h"

namespace ndb::archive {

bool is_cluster_id(std::string_view text) {
  return text.size() == hex(0).size() && text.find_first_not_of(kHexDigits) == std::string_view::npos;
}

std::string definitions_name(Epoch epoch) { return fmt::format("definitions.{:016}", epoch); }

Result<Manifest> Manifest::parse(std::string_view json) {
  const Failure damaged{Error::bad_message, "it is damaged"};
  if (json.size() > kManifestBytesMax) return damaged;
  auto manifest = view::parse_record<Manifest>(json);
  if (!manifest) return damaged;
  if (manifest->format_version > Manifest{}.format_version) return {Error::bad_message, "a later release wrote it"};
  if (!is_cluster_id(manifest->cluster) || manifest->epoch == 0) return damaged;
  return manifest;
}

std::string Manifest::path(std::string_view suffix) const {
  return fmt::format("{}{:016}-{}{}", backups_folder(cluster), epoch, id, suffix);
}

meta::Copy Manifest::copy(const std::string& place, meta::CopyState state, std::string trouble) const {
  const std::uint64_t time_ms = written_ms != 0 ? written_ms : static_cast<std::uint64_t>(ended_s) * 1000;
  return {place, id, epoch, time_ms, state, std::move(trouble)};
}

std::string RemoteSegment::name() const {
  return fmt::format("{:016}-{}-{}-{}-{}", after, epoch, time_ms, definitions, bytes);
}

std::optional<RemoteSegment> RemoteSegment::parse(std::string_view name) {
  RemoteSegment segment;
  std::uint64_t* const fields[] = {&segment.after, &segment.epoch, &segment.time_ms, &segment.definitions,
                                   &segment.bytes};
  const std::vector<std::string_view> words = split_words(name, "-");
  if (words.size() != std::size(fields)) return std::nullopt;
  for (std::size_t i = 0; i < words.size(); i++) {
    std::int64_t number = 0;
    if (!parse_number(words[i], &number)) return std::nullopt;
    *fields[i] = static_cast<std::uint64_t>(number);
  }
  if (segment.name() != name || segment.epoch < segment.after) return std::nullopt;
  return segment;
}

std::vector<RemoteSegment> chain_of(const std::vector<RemoteSegment>& all, Epoch backup, feed::PointInTime until) {
  std::vector<RemoteSegment> chain;
  Epoch reached = backup - 1;  // the segment with the backup's own epoch knows its time
  for (auto next = all.begin(); next != all.end();) {
    if (next->after > std::max(reached, backup)) {
      chain.push_back(*next);
      break;
    }
    const Epoch from = std::max(reached, next->after);
    auto longest = next;
    for (; next != all.end() && next->after <= from; ++next) {
      if (next->epoch > longest->epoch) longest = next;
    }
    if (longest->epoch <= reached) continue;
    chain.push_back(*longest);
    reached = longest->epoch;
    if (reached >= until.epoch || longest->time_ms > until.time_ms) break;
  }
  return chain;
}

std::vector<meta::Span> spans_of(const std::vector<RemoteSegment>& all) {
  std::vector<meta::Span> spans;
  for (const RemoteSegment& segment : all) {
    if (spans.empty() || segment.after > spans.back().epoch) {
      spans.push_back({segment.after, segment.epoch, segment.time_ms});
    } else if (segment.epoch > spans.back().epoch) {
      spans.back() = {spans.back().since, segment.epoch, segment.time_ms};
    }
  }
  return spans;
}

std::vector<meta::Hole> holes_of(const std::vector<RemoteSegment>& all, Epoch end) {
  const std::vector<meta::Span> spans = spans_of(all);
  std::vector<meta::Hole> holes;
  meta::Span before;
  for (const meta::Span& span : std::span(spans).last(std::min(spans.size(), meta::kSpansMax))) {
    holes.push_back({before.epoch, span.since, before.time_ms});
    before = span;
  }
  if (end > before.epoch) holes.push_back({before.epoch, end, before.time_ms});
  return holes;
}

}  // namespace ndb::archive
