// The tables about tablespaces.
#include "info/rows.h"

namespace ndb::info {

namespace {

constexpr std::uint64_t kNdbExtentBytes = 1 << 20, kNdbPageBytes = 32 << 10;

// As the node has it that is furthest from being done, or fullest.
wire::DiskReport::File worst_of(const view::DiskData& disk, const meta::DataFile& file) {
  using State = wire::DiskReport::FileState;
  wire::DiskReport::File worst{file.id, file.closed != 0 ? State::draining : State::ready, 0, 0};
  for (const auto& [node, report] : disk.nodes) {
    const wire::DiskReport::File* told = view::file_in(report, file.id);
    if (told == nullptr) continue;
    if (told->state == State::failed || (told->state == State::creating && worst.state == State::ready))
      worst.state = told->state;
    worst.used_bytes = std::max(worst.used_bytes, told->used_bytes);
    worst.live_bytes = std::max(worst.live_bytes, told->live_bytes);
  }
  return worst;
}

}  // namespace

Failure fill_files(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  for (const meta::Tablespace& space : status->disk.objects.spaces()) {
    const std::uint64_t extent = space.extent_bytes != 0 ? space.extent_bytes : kNdbExtentBytes;
    for (const meta::DataFile& file : space.files) {
      const wire::DiskReport::File told = worst_of(status->disk, file);
      const std::uint64_t free = file.closed != 0 ? 0 : file.bytes - std::min(file.bytes, told.used_bytes);
      add_row(out, file.id, "Data file", file.name, space.id, space.name, free / extent, file.bytes / extent, extent,
              file.bytes, file.bytes, if_any(space.grow_bytes), name_of(told.state), told.used_bytes, told.live_bytes);
    }
  }
  for (const meta::LogfileGroup& group : status->disk.objects.groups()) {
    for (const meta::UndoFile& file : group.files) {
      add_row(out, kNull, "Undo file", file.name, kNull, group.name, kNull, kNull, kNull, file.bytes, file.bytes, kNull,
              "recorded", 0, 0);
    }
  }
  return {};
}

Failure fill_diskpagebuffer(const Sources& sources, Contents* out) {
  const auto status = sources.management.status();
  if (!status) return status.failure();
  for (const auto& [node, report] : status->disk.nodes) {
    const wire::DiskReport::Figures& f = report.figures;
    add_row(out, node, 0, f.written_bytes / kNdbPageBytes, kNull, f.read_bytes / kNdbPageBytes, kNull, f.cache_hits,
            kNull, f.cache_misses, f.cache_bytes, f.cache_used_bytes, f.cleaned_segments, f.cleaned_bytes,
            f.scrubbed_bytes, f.damaged_rows, f.repaired_rows);
  }
  return {};
}

}  // namespace ndb::info
