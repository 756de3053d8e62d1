#include "txn/redo/remnant_restorer.h"

#include "base/probe.h"

namespace ndb::txn {

namespace {
Failure damaged_remnants() { return {Error::bad_row_image, "the remnants in a checkpoint do not fit their table"}; }
}  // namespace

Failure RemnantRestorer::entry(Replica* r, Sequence sequence, Bytes entry) {
  using Entry = store::ColdRows::Entry;
  if (!log_.attached()) return {Error::os_failed, "a checkpoint has Disk Data rows, but the node has no data files"};
  Reader in(entry);
  const auto kind = in.get<Entry>();
  if (kind == Entry::segment) return segment(in);
  if (kind == Entry::remnant) return r == nullptr ? Failure{} : remnant(*r, sequence, in.raw(in.left()));
  if (kind != Entry::layout) return damaged_remnants();
  space_ = in.u32();
  missing_.reset();
  while (in.left() > 0 && !in.bad()) {
    const std::uint16_t column = in.u16();
    if (column >= limits::kColumnsMax) return damaged_remnants();
    if (r != nullptr && (column >= r->table.shape.columns() || r->table.shape.column(column).in_key))
      return damaged_remnants();
    missing_.set(column);
  }
  return in.bad() ? damaged_remnants() : Failure{};
}

Failure RemnantRestorer::segment(Reader& in) {
  const std::uint32_t number = in.u32(), space = in.u32(), file = in.u32(), place = in.u32(), bytes = in.u32();
  const std::uint64_t checksum = in.u64();
  if (!in.done() || number >= store::Locator::kSegmentsMax) return damaged_remnants();
  work::add(2);
  if (number >= segments_.size()) segments_.resize(number + 1);
  segments_[number] = {log_.restore(space, file, place, bytes, checksum), file};
  return {};
}

Failure RemnantRestorer::remnant(Replica& r, Sequence sequence, Bytes remnant) {
  if (r.rows.cold() == nullptr) replicas_.place(r);
  store::ColdRows& cold = *r.rows.cold();
  const std::uint8_t layout = cold.layout_for(r.table.shape, space_, missing_);
  if (layout == store::ColdRows::kNoLayout || !cold.unpack(layout, remnant, hollow_)) return damaged_remnants();
  store::Locator at = store::Locator::in(remnant);
  if (at.segment >= segments_.size() || segments_[at.segment].number == kUnknown) return damaged_remnants();
  const Renumbered renumbered = segments_[at.segment];
  const store::ValueLog::Segment& s = log_.segments()[at.segment = renumbered.number];
  if (s.state == store::ValueLog::Segment::State::missing) {
    NDB_PROBE("disk.file_lost");
    return {Error::os_failed, log_.name_of(renumbered.file) + " is missing or too short, and a checkpoint needs it"};
  }
  if (at.offset + at.bytes > s.bytes) return damaged_remnants();
  // This node has missed a column's way to memory, and the index that followed it.
  if ((missing_ & cold.placement().indexed).any() && !cold.lacks_indexed_columns()) {
    NDB_PROBE("disk.index_waits_for_column");
    replicas_.empty_ordered(r);
  }
  work::add(1);
  Error e = r.rows.put_remnant(remnant, layout, at, hollow_.view(), sequence);
  while (e == Error::memory_full && replicas_.free_some())
    e = r.rows.put_remnant(remnant, layout, at, hollow_.view(), sequence);
  return e == Error::ok ? Failure{} : e == Error::memory_full ? Failure{e, {}} : damaged_remnants();
}

void RemnantRestorer::reset() {
  for (const Replica& r : replicas_) NDB_CHECK(r.rows.rows() == 0);
  log_.forget_restored();
  segments_.clear();
}

}  // namespace ndb::txn
