#include "store/projection.h"

#include <algorithm>

namespace ndb::store {

std::string Projection::bits_of(std::span<const std::uint16_t> columns) {
  std::string bits;
  for (const std::uint16_t c : columns) {
    if (c >= limits::kColumnsMax) continue;
    bits.resize(std::max<std::size_t>(bits.size(), c / 8u + 1));
    bits[c / 8u] = static_cast<char>(bits[c / 8u] | 1 << c % 8);
  }
  return bits;
}

Projection::Projection(const RowShape& shape, Bytes bits)
    : kept_(shape.variables(), true), ends_(shape.ends_offset()), heap_(shape.heap_offset()) {
  constexpr int kWorthCutting = 8;  // bytes
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    const ColumnShape& column = shape.column(c);
    if (column.in_key || column.added != 0 || (c / 8u < bits.size() && (bits[c / 8u] >> c % 8 & 1) != 0)) continue;
    if (column.variable) {
      kept_[column.slot] = false;
      drops_variable_ = true;
      continue;
    }
    if (cuts_.empty() || cuts_.back().to != column.slot) cuts_.push_back({column.slot, column.slot});
    cuts_.back().to = static_cast<std::uint16_t>(column.slot + column.bytes);
  }
  std::erase_if(cuts_, [](const Cut& cut) { return cut.to - cut.from < kWorthCutting; });
  for (const Cut& cut : cuts_) cut_bytes_ = static_cast<std::uint16_t>(cut_bytes_ + cut.to - cut.from);
}

void Projection::pack(Bytes image, Writer& to) const {
  const std::size_t length_at = to.size();
  char* const row = to.extend(sizeof(std::uint32_t) + image.size()) + sizeof(std::uint32_t);
  char* out = row;
  const auto copy = [&](std::size_t from, std::size_t end) { out += image.copy(out, end - from, from); };
  std::size_t at = 0;
  for (const Cut& cut : cuts_) {
    copy(at, cut.from);
    at = cut.to;
  }
  copy(at, heap_);
  at = heap_;
  for (std::size_t v = 0; v < kept_.size(); v++) {
    const std::size_t end = load<std::uint16_t>(image.data() + ends_ + 2 * v);
    if (kept_[v]) copy(at, end);
    at = end;
    save(row + ends_ - cut_bytes_ + 2 * v, static_cast<std::uint16_t>(out - row + cut_bytes_));
  }
  copy(at, image.size());
  const auto bytes = static_cast<std::uint32_t>(out - row);
  to.truncate(length_at + sizeof bytes + bytes);
  to.patch(length_at, bytes);
}

bool Projection::unpack(Bytes packed, Writer& to) const {
  if (packed.size() + cut_bytes_ < heap_) return false;
  to.u32(static_cast<std::uint32_t>(packed.size() + cut_bytes_));
  char* const image = to.extend(packed.size() + cut_bytes_);
  std::size_t at = 0;
  for (const Cut& cut : cuts_) {
    packed.remove_prefix(packed.copy(image + at, cut.from - at));
    std::fill(image + cut.from, image + cut.to, '\0');
    at = cut.to;
  }
  packed.copy(image + at, packed.size());
  return true;
}

}  // namespace ndb::store
