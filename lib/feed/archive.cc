#include "feed/archive.h"

#include <algorithm>

#include "base/text.h"
#include "feed/manifest.h"

namespace ndb::feed {

std::string segment_file(Epoch after) { return fmt::format("{}{:016}", kSegmentPrefix, after); }

Segments split_segments(std::vector<std::string> names, Epoch epoch) {
  const std::string bound = segment_file(epoch);
  std::erase_if(names,
                [&](const std::string& n) { return !n.starts_with(kSegmentPrefix) || n.size() != bound.size(); });
  auto first = std::lower_bound(names.begin(), names.end(), bound);
  if (first != names.begin()) --first;
  return {{names.begin(), first}, {first, names.end()}};
}

void SegmentWriter::put(const EntryHead& head, Bytes body) {
  if (blocks_.empty() || blocks_.back().size() >= kBlockBytes) blocks_.emplace_back();
  put_entry(blocks_.back(), head, body);
  bytes_ += sizeof head + body.size();
}

void SegmentWriter::add(const Batch& batch, bool doubtful) {
  if (empty()) after_ = batch.after;
  Writer body;
  for (const Event& e : batch.events) {
    body.clear();
    meta::encode(body, e);
    if (!e.existing) put({.kind = EntryKind::event, .epoch = e.epoch}, body.view());
  }
  for (const Change& c : batch.changes) {
    EntryHead head{.table = c.table->definition->id, .epoch = c.epoch};
    body.clear();
    if (c.operation == Operation::drop) {
      head.kind = EntryKind::dropped;
    } else if (c.operation == Operation::define) {
      head.kind = EntryKind::defined;
      meta::encode(body, *c.table->definition);
    } else {
      const auto kind = c.after.empty() ? store::ChangeKind::remove : store::ChangeKind::put;
      body.put(store::Change{kind, 0, static_cast<std::uint16_t>(c.removed_key.size()),
                             static_cast<std::uint32_t>(c.after.size()), 0});
      body.raw(c.removed_key);
      body.raw(c.after);
    }
    put(head, body.view());
  }
  if (batch.databases) {
    body.clear();
    meta::encode(body, *batch.databases);
    put({.kind = EntryKind::databases, .epoch = batch.events.empty() ? batch.epoch : batch.events.back().epoch},
        body.view());
  }
  for (const TableId id : batch.vanished) put({.kind = EntryKind::dropped, .table = id, .epoch = batch.epoch}, {});
  epoch_ = batch.epoch;
  time_ms_ = batch.time_ms;
  // This kind uses two fields for other purposes (docs/internals/FORMATS.md).
  put({.kind = EntryKind::complete, .fragment = doubtful, .epoch = epoch_, .number = time_ms_}, {});
}

std::string SegmentWriter::encode(std::uint64_t cluster, const SealOptions& options) const {
  PartEncoder encoder({}, options);
  PartHead about;
  about.cluster = cluster;
  Writer head, end;
  feed::encode(head, about);
  end.put(PartEnd{.since = after_, .epoch = epoch_});
  std::string file(encoder.begin());
  file += encoder.block(BlockKind::head, time_ms_, head.view());
  for (const Writer& block : blocks_) file += encoder.block(BlockKind::changes, time_ms_, block.view());
  file += encoder.block(BlockKind::end, time_ms_, end.view());
  file += encoder.end(time_ms_);
  return file;
}

Failure ArchiveReplay::read(PartSource& segment, Bytes passphrase) {
  PartReader reader(segment);
  PartHead head;
  PartEnd end;
  if (Failure f = open_part(reader, segment.name(), passphrase, &head, &end)) return f;
  if (head.cluster != cluster_)
    return {Error::wrong_cluster, segment.name() + " is from another cluster than the backup"};
  gap_ = end.since > epoch_;
  for (const BlockPlace& place : reader.blocks()) {
    if (place.kind != BlockKind::changes || !wants_more()) continue;
    const auto block = reader.read(place);
    if (!block) return block.failure();
    Bytes rest = *block, body;
    for (EntryHead h; wants_more() && !rest.empty();) {
      if (!next_entry(rest, &h, &body)) return {Error::bad_message, segment.name() + " is damaged: a change"};
      if (h.kind == EntryKind::complete) {
        if (Failure f = complete(h.epoch, h.number, h.fragment != 0))
          return {f.error, segment.name() + " is damaged: " + f.sentence()};
      } else if (h.epoch > epoch_ && h.epoch <= until_.epoch) {
        put_entry(open_, h, body);
      } else if (h.epoch > seen_ && h.epoch <= backup_) {
        take_earlier_(h, body);
      }
    }
  }
  return {};
}

Failure ArchiveReplay::complete(Epoch epoch, std::uint64_t time_ms, bool doubtful) {
  seen_ = std::max(seen_, epoch);
  if (until_.epoch == backup_) return {};
  if (time_ms > until_.time_ms) {
    reached_ = true;
    too_early_ = epoch <= backup_ || time_ms_ == 0;
    return {};
  }
  time_ms_ = std::max(time_ms_, time_ms);
  if (epoch <= until_.epoch) sure_ms_ = time_ms_;
  doubtful_ = doubtful && epoch > backup_;
  Bytes rest = open_.view(), body;
  for (EntryHead h; next_entry(rest, &h, &body);) {
    if (Failure f = take_(h, body)) return f;
  }
  open_.clear();
  epoch_ = std::clamp(epoch, epoch_, until_.epoch);
  reached_ = epoch_ == until_.epoch;
  return {};
}

}  // namespace ndb::feed
