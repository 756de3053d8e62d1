#include "engine/cold_rows.h"

#include <algorithm>

#include "base/hash.h"

namespace ndb::store {

namespace {
// Shared by the fragments of a thread: a buffer for each would cost more than their rows.
struct RemnantScratch {
  Writer packed, entry;
  std::array<Writer, 2> hollow;
  std::size_t turn = 0;
};
thread_local RemnantScratch remnant_scratch;
}  // namespace

void ColdRows::place(const RowShape& shape, const Placement& placement, bool has_rows) {
  const bool moves = placement.space != placement_.space || placement.on_disk != placement_.on_disk;
  placement_ = placement;
  if (!moves) return;
  target_ = kNoLayout;
  if (placement.space != 0) target_ = layout_for(shape, placement.space, placement.on_disk);
  pass = {.wanted = has_rows};
}

std::uint8_t ColdRows::layout_for(const RowShape& shape, SpaceId space, const ColumnSet& missing) {
  std::size_t unused = kinds_.size();
  for (std::size_t i = 0; i < kinds_.size(); i++) {
    if (kinds_[i].space == space && kinds_[i].layout.missing() == missing) return static_cast<std::uint8_t>(i);
    if (kinds_[i].remnants == 0 && i != target_) unused = i;
  }
  if (unused == Row::kLayoutsMax) return kNoLayout;
  kinds_.resize(std::max(kinds_.size(), unused + 1));
  kinds_[unused] = {RemnantLayout(shape, missing), space};
  return static_cast<std::uint8_t>(unused);
}

std::unique_ptr<ColdRows> ColdRows::take_all() {
  auto all = std::make_unique<ColdRows>(*this);
  for (Kind& kind : kinds_) kind.remnants = 0;
  image_bytes_ = 0;
  pass = {};
  return all;
}

// ---- remnants

Bytes ColdRows::hollow(const Row& row) const {
  Writer& to = remnant_scratch.hollow[remnant_scratch.turn ^= 1];
  NDB_CHECK(kind_of(row).layout.unpack(row.view(), to));
  return to.view();
}

bool ColdRows::lies_in_place(const Row& row) const {
  return target_ != kNoLayout && kind_of(row).space == placement_.space && (missing(row) & ~placement_.on_disk).none();
}

bool ColdRows::lacks_indexed_columns() const {
  return std::ranges::any_of(kinds_, [&](const Kind& kind) {
    return kind.remnants != 0 && (kind.layout.missing() & placement_.indexed).any();
  });
}

Bytes ColdRows::pack(Bytes image) {
  kinds_[target_].layout.pack(image, remnant_scratch.packed);
  return remnant_scratch.packed.view();
}

Bytes ColdRows::stored_form(Bytes image) {
  if (target_ == kNoLayout) return image;
  const Bytes remnant = pack(image);
  return log_.takes(image.size(), remnant.size()) ? remnant : image;
}

void ColdRows::mark(Row& row, const Locator& at, std::uint8_t layout) {
  at.put(row.image(), row.bytes);
  row.set_remnant(layout);
  kinds_[layout].remnants++;
  image_bytes_ += at.bytes;
  if (layout != target_) pass.wanted = true;
}

void ColdRows::unmark(const Row& row) {
  kinds_[row.layout()].remnants--;
  image_bytes_ -= Locator::in(row.view()).bytes;
}

Locator ColdRows::append(std::uint64_t hash, Bytes image) {
  return log_.append(placement_.space, name_of(hash), image, block_hash(image));
}

// ---- checkpoints

void ColdRows::save(const Row& row, std::uint8_t* layout, const std::function<void(Bytes)>& entry) {
  Writer& w = remnant_scratch.entry;
  const auto give = [&](Entry kind, const auto& write_body) {
    w.clear();
    w.put(kind);
    write_body();
    entry(w.view());
  };
  const Locator at = Locator::in(row.view());
  const ValueLog::Segment& s = log_.segments()[at.segment];
  if (s.buffer != nullptr) return give(Entry::image, [&] { w.raw(Bytes(*s.buffer).substr(at.offset, at.bytes)); });
  if (log_.note_saved(at.segment)) {
    give(Entry::segment, [&] {
      for (const std::uint32_t value : {at.segment, s.space, s.place.file->id, s.place.number, s.bytes}) w.u32(value);
      w.u64(s.checksum);
    });
  }
  if (std::exchange(*layout, row.layout()) != row.layout()) {
    give(Entry::layout, [&] {
      w.u32(kind_of(row).space);
      for (std::uint16_t c = 0; c < limits::kColumnsMax; c++) {
        if (missing(row)[c]) w.u16(c);
      }
    });
  }
  give(Entry::remnant, [&] { w.raw(row.view()); });
}

}  // namespace ndb::store
