#include "store/column_reader.h"

#include <array>
#include <bit>

namespace ndb::store {

namespace {

constexpr std::uint64_t kTopBit = std::uint64_t{1} << 63;

// Pieces of 1, 2, 4 and 8 bytes are plain loads; a copy of another size would pass through memory.
template <std::size_t kBytes>
std::uint64_t load_bytes(const char* p) {
  constexpr std::size_t kFirst = std::bit_floor(kBytes);
  std::uint64_t word = 0;
  std::memcpy(&word, p, kFirst);
  if constexpr (kFirst < kBytes) word |= load_bytes<kBytes - kFirst>(p + kFirst) << 8 * kFirst;
  return word;
}

template <std::size_t kBytes>
void gather(std::span<const Bytes> images, std::size_t offset, std::uint64_t* to) {
  for (const Bytes& image : images) *to++ = load_bytes<kBytes>(image.data() + offset);
}

}  // namespace

ColumnReader::ColumnReader(const RowShape& shape, std::uint16_t column) : row_(&shape), column_(column) {
  const ColumnShape& c = shape.column(column);
  constexpr std::array<char, sizeof(std::uint64_t)> kZeros{};
  if (c.variable || c.bytes > kZeros.size()) return;
  const Value::Kind value = from_stored(c.column, {kZeros.data(), c.bytes}).kind;
  if (value == Value::Kind::int64 || c.column.type == meta::Type::decimal) kind_ = Kind::signed_word;
  if (value == Value::Kind::uint64) kind_ = Kind::unsigned_word;
  if (value == Value::Kind::float64) kind_ = Kind::real_word;
  bias_ = kind_ == Kind::unsigned_word ? 0 : kTopBit;
}

void ColumnReader::read_stored(std::span<const Bytes> images, std::uint64_t* to) const {
  static constexpr std::array kGather{gather<1>, gather<2>, gather<3>, gather<4>,
                                      gather<5>, gather<6>, gather<7>, gather<8>};
  const ColumnShape& c = shape();
  if (c.added == 0) return kGather[c.bytes - 1u](images, c.slot, to);
  for (const Bytes& image : images) {
    *to = 0;
    if (!is_null(image)) stored(image).copy(reinterpret_cast<char*>(to), sizeof *to);
    to++;
  }
}

void ColumnReader::read_words(std::span<const Bytes> images, std::uint64_t* to) const {
  read_stored(images, to);
  const std::span words(to, images.size());
  const unsigned spare = 64 - 8u * shape().bytes;
  const auto lowered = [spare](std::uint64_t w) {
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(w) >> spare);
  };
  if (shape().column.type == meta::Type::decimal) {
    for (std::uint64_t& w : words) w = lowered(__builtin_bswap64(w) ^ kTopBit);
  } else if (kind_ == Kind::signed_word && spare != 0) {
    for (std::uint64_t& w : words) w = lowered(w << spare);
  } else if (shape().column.type == meta::Type::float32) {
    for (std::uint64_t& w : words)
      w = std::bit_cast<std::uint64_t>(double{std::bit_cast<float>(static_cast<std::uint32_t>(w))});
  }
}

void ColumnReader::store_word(std::uint64_t word, char* stored) const {
  const ColumnShape& c = shape();
  if (c.column.type == meta::Type::decimal) word = __builtin_bswap64(word << (64 - 8u * c.bytes) ^ kTopBit);
  if (c.column.type == meta::Type::float32)
    word = std::bit_cast<std::uint32_t>(static_cast<float>(std::bit_cast<double>(word)));
  std::memcpy(stored, &word, c.bytes);
}

}  // namespace ndb::store
