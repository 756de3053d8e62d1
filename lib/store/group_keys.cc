#include "store/group_keys.h"

#include <array>

#include "base/work.h"
#include "store/accumulator.h"

namespace ndb::store {

namespace {
constexpr std::size_t kFirstSlots = 64;
constexpr std::size_t kSparseSlots = 1 << 14;  // a table up to this size stays in the cache, so it can be emptier
}  // namespace

GroupKeys::GroupKeys(const RowShape& shape, std::span<const std::uint16_t> columns) : slots_(kFirstSlots) {
  std::size_t bytes = 0;
  columns_.reserve(columns.size());
  for (const std::uint16_t column : columns) {
    const ColumnShape& c = columns_.emplace_back(shape, column).shape();
    bytes += c.variable ? limits::kRowBytesMax : c.bytes + (c.nullable ? 1u : 0u);
  }
  if (bytes <= sizeof(std::uint64_t)) short_bytes_ = bytes;
}

std::size_t GroupKeys::bytes() const {
  return size() * sizeof(codes_[0]) + ends_.size() * sizeof(ends_[0]) + long_keys_.size() +
         slots_.size() * sizeof(slots_[0]);
}

std::size_t GroupKeys::home_of(std::uint64_t code) const {
  return (code ^ code >> 32) * 0x9e3779b97f4a7c15 >> 32 & (slots_.size() - 1);
}

// `slot`: the free one at which the search for the code has ended.
std::uint32_t GroupKeys::enter(std::size_t slot, std::uint64_t code) {
  codes_.push_back(code);
  const auto entry = static_cast<std::uint32_t>(size());
  slots_[slot] = entry;
  if (size() * (slots_.size() < kSparseSlots ? 8 : 2) <= slots_.size()) return entry - 1;
  slots_.assign(slots_.size() * (slots_.size() < kSparseSlots ? 4 : 2), 0);
  for (std::size_t group = 0; group < size(); group++) {
    for (slot = home_of(codes_[group]); slots_[slot] != 0;) slot = (slot + 1) & (slots_.size() - 1);
    slots_[slot] = static_cast<std::uint32_t>(group + 1);
  }
  return entry - 1;
}

std::uint32_t GroupKeys::number(Bytes key) {
  std::uint64_t code = short_bytes_ ? 0 : block_hash(key);
  if (short_bytes_) key.copy(reinterpret_cast<char*>(&code), sizeof code);
  std::size_t slot = home_of(code);
  for (; slots_[slot] != 0; slot = (slot + 1) & (slots_.size() - 1)) {
    const std::uint32_t group = slots_[slot] - 1;
    if (codes_[group] == code && (short_bytes_ || this->key(group) == key)) return group;
  }
  if (!short_bytes_) {
    long_keys_.raw(key);
    ends_.push_back(long_keys_.size());
  }
  return enter(slot, code);
}

void GroupKeys::number_rows(std::span<const Bytes> images, std::uint32_t* groups) {
  if (short_bytes_) return number_short_keys(images, groups);
  work::add(images.size() * columns_.size() / 8);
  for (const Bytes& image : images) {
    scratch_.clear();
    for (const ColumnReader& column : columns_) {
      const ColumnShape& c = column.shape();
      const bool null = c.nullable && column.is_null(image);
      if (c.nullable) scratch_.u8(null ? 1 : 0);
      if (c.variable)
        scratch_.bytes16(null ? Bytes() : column.stored(image));
      else if (null)
        std::memset(scratch_.extend(c.bytes), 0, c.bytes);
      else
        scratch_.raw(column.stored(image));
    }
    work::add_bytes(scratch_.size());
    *groups++ = number(scratch_.view());
  }
}

void GroupKeys::number_short_keys(std::span<const Bytes> images, std::uint32_t* groups) {
  std::array<std::uint64_t, Accumulator::kRowsAtOnce> codes{}, part;
  unsigned shift = 0;
  for (const ColumnReader& column : columns_) {
    if (column.shape().nullable) {
      for (std::size_t i = 0; i < images.size(); i++) codes[i] |= std::uint64_t{column.is_null(images[i])} << shift;
      shift += 8;
    }
    column.read_stored(images, part.data());
    for (std::size_t i = 0; i < images.size(); i++) codes[i] |= part[i] << shift;
    shift += 8u * column.shape().bytes;
  }
  for (const std::uint64_t code : std::span(codes.data(), images.size())) {
    std::size_t slot = home_of(code);
    while (slots_[slot] != 0 && codes_[slots_[slot] - 1] != code) slot = (slot + 1) & (slots_.size() - 1);
    *groups++ = slots_[slot] != 0 ? slots_[slot] - 1 : enter(slot, code);
  }
}

std::optional<Bytes> GroupKeys::take_part(const ColumnShape& column, Reader& r) {
  const bool null = column.nullable && r.u8() != 0;
  const Bytes stored = column.variable ? r.bytes16() : r.raw(column.bytes);
  return null ? std::nullopt : std::optional(stored);
}

Bytes GroupKeys::take(Reader& r) const {
  if (short_bytes_) return r.raw(*short_bytes_);
  const char* begin = r.at();
  for (const ColumnReader& column : columns_) take_part(column.shape(), r);
  return {begin, static_cast<std::size_t>(r.at() - begin)};
}

Bytes GroupKeys::key(std::size_t group) const {
  if (short_bytes_) return {reinterpret_cast<const char*>(&codes_[group]), *short_bytes_};
  const std::size_t begin = group == 0 ? 0 : ends_[group - 1];
  return long_keys_.view().substr(begin, ends_[group] - begin);
}

std::optional<Bytes> GroupKeys::stored(std::size_t group, std::size_t n) const {
  Reader r(key(group));
  for (std::size_t i = 0; i < n; i++) take_part(column(i), r);
  return take_part(column(n), r);
}

}  // namespace ndb::store
