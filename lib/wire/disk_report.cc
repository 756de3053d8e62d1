#include "wire/disk_report.h"

namespace ndb::wire {

namespace {

template <class T>
void resize_as_told(Reader& r, std::size_t most, std::vector<T>* items) {
  const std::size_t n = r.u16();
  if (n > most) r.fail();
  items->assign(r.bad() ? 0 : n, T{});
}

}  // namespace

const char* name_of(DiskReport::FileState state) {
  static const char* const names[] = {"creating", "ready", "draining", "drained", "failed"};
  return names[static_cast<std::size_t>(state)];
}

void encode(Writer& w, const DiskReport& report) {
  w.u64(report.version);
  w.u16(static_cast<std::uint16_t>(report.passes.size()));
  for (const TableId table : report.passes) w.u32(table);
  w.u16(static_cast<std::uint16_t>(report.files.size()));
  for (const DiskReport::File& f : report.files) {
    w.u32(f.id);
    w.put(f.state);
    w.u64(f.used_bytes);
    w.u64(f.live_bytes);
  }
  w.u16(static_cast<std::uint16_t>(report.spaces.size()));
  for (const DiskReport::Space& s : report.spaces) {
    w.u32(s.id);
    w.u64(s.live_bytes);
    w.u8(s.percent);
    w.u8(s.refusing ? 1 : 0);
  }
  w.put(report.figures);
  w.bytes32(report.trouble);
}

bool decode(Reader& r, DiskReport* report) {
  report->version = r.u64();
  resize_as_told(r, DiskReport::kPassesTold, &report->passes);
  for (TableId& table : report->passes) table = r.u32();
  resize_as_told(r, DiskReport::kFilesMax, &report->files);
  for (DiskReport::File& f : report->files) {
    f = {r.u32(), r.get<DiskReport::FileState>(), r.u64(), r.u64()};
    if (f.state > DiskReport::FileState::failed) return false;
  }
  resize_as_told(r, DiskReport::kFilesMax, &report->spaces);
  for (DiskReport::Space& s : report->spaces) s = {r.u32(), r.u64(), r.u8(), r.u8() != 0};
  report->figures = r.get<DiskReport::Figures>();
  report->trouble = r.text();
  return !r.bad() && report->version != 0;
}

}  // namespace ndb::wire
