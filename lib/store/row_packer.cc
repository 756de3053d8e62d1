#include "store/row_packer.h"

#include <zstd.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <optional>

#include "base/work.h"
#include "meta/compressed_columns.h"
#include "store/long_value.h"

namespace ndb::store {
namespace {

constexpr std::uint16_t kIsFrame = 0x8000;
static_assert(limits::kRowBytesMax < kIsFrame);

bool has_null_at(Bytes row, std::uint16_t bit) {
  return bit != ColumnShape::kNotNull && (row[bit / 8] >> bit % 8 & 1) != 0;
}

// False: the frame would be no shorter than the value.
bool append_frame(Bytes value, Writer& to) {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  NDB_CHECK(context != nullptr);
  work::add(20 + value.size() / 24);
  const std::size_t at = to.size();
  char* const frame = to.extend(sizeof kIsFrame + value.size()) + sizeof kIsFrame;
  const std::size_t bytes = ZSTD_compressCCtx(context.get(), frame, value.size() - 1, value.data(), value.size(), 1);
  const bool fits = ZSTD_isError(bytes) == 0;
  if (fits) to.patch(at, static_cast<std::uint16_t>(kIsFrame | bytes));
  to.truncate(fits ? at + sizeof kIsFrame + bytes : at);
  return fits;
}

void append_value(Bytes value, bool compresses, Writer& to) {
  const bool is_long_enough = compresses && value.size() >= RowPacker::kCompressedMin;
  if (is_long_enough && !value.starts_with(kReferenceMark) && append_frame(value, to)) return;
  to.bytes16(value);
}

// Returns the length of the value. Nothing: it is malformed, or longer than the room.
std::optional<std::size_t> take_value(Reader& in, bool is_left_out, std::span<char> room) {
  const std::uint16_t length = in.u16();
  const Bytes bytes = in.raw(length % kIsFrame);
  if (length < kIsFrame && bytes.size() > room.size()) return std::nullopt;
  if (length < kIsFrame) return bytes.copy(room.data(), bytes.size());
  if (is_left_out) return 0;
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  NDB_CHECK(context != nullptr);
  const std::size_t inflated = ZSTD_decompressDCtx(context.get(), room.data(), room.size(), bytes.data(), bytes.size());
  if (ZSTD_isError(inflated) != 0) return std::nullopt;
  work::add(8 + inflated / 80);
  return inflated;
}

}  // namespace

ColumnSet columns_to_compress(const meta::Table& t, const meta::Table& owner) {
  ColumnSet columns;
  for (const std::uint16_t column : meta::compressed_columns(t, owner)) columns.set(column);
  for (const std::uint16_t column : t.primary_key) columns.reset(column);
  for (const meta::OrderedIndex& index : t.ordered) {
    for (const meta::OrderedIndex::Part& part : index.parts) columns.reset(part.column);
  }
  return columns;
}

RowPacker::RowPacker(const RowShape& shape, Packs packs, const ColumnSet& compressed)
    : variable_(shape.variables()),
      compressed_(compressed),
      ends_(shape.ends_offset()),
      heap_(shape.heap_offset()),
      packs_(packs) {
  std::uint16_t at = 0;  // the nullable fixed columns lie in the order of their definition
  const auto add_run = [&](std::uint16_t end) {
    if (at < end) fixed_.push_back({at, static_cast<std::uint16_t>(end - at), ColumnShape::kNotNull});
  };
  for (std::uint16_t number = 0; std::cmp_less(number, shape.columns()); number++) {
    const ColumnShape& c = shape.column(number);
    if (c.added != 0 && compressed[number]) compresses_tail_ = true;
    if (c.added != 0) continue;
    if (c.variable) variable_[c.slot] = {number, c.null_bit};
    if (c.null_bit == ColumnShape::kNotNull) continue;
    null_costs_.push_back(c.variable ? std::uint16_t{sizeof(std::uint16_t)} : c.bytes);
    if (c.variable) continue;
    add_run(c.slot);
    fixed_.push_back({c.slot, c.bytes, c.null_bit});
    at = static_cast<std::uint16_t>(c.slot + c.bytes);
  }
  add_run(ends_);
  if (packs == Packs::none) return;
  tries_all_ = packs == Packs::half || compressed.any();
  if (std::ranges::fold_left(null_costs_, 0UZ, std::plus()) >= saving_min(0))
    watched_null_bytes_ = static_cast<std::uint16_t>((null_costs_.size() + 7) / 8);
}

std::size_t RowPacker::bytes_of_nulls(Bytes image) const {
  std::size_t sum = 0;
  for (std::size_t i = 0; i < watched_null_bytes_; i++) {
    for (unsigned bits = static_cast<unsigned char>(image[i]); bits != 0; bits &= bits - 1)
      sum += null_costs_[8 * i + static_cast<std::size_t>(std::countr_zero(bits))];
  }
  return sum;
}

Bytes RowPacker::pack(Bytes image) const {
  if (!tries_all_ && bytes_of_nulls(image) < saving_min(image.size())) return image;
  work::add((fixed_.size() + variable_.size()) / 16 + image.size() / 256);
  thread_local Writer row;
  row.clear();
  for (const Fixed& f : fixed_) {
    if (!has_null_at(image, f.null_bit)) row.raw(image.substr(f.offset, f.bytes));
  }
  std::size_t at = heap_;
  const char* ends = image.data() + ends_;
  for (const Variable& v : variable_) {
    const std::size_t end = load<std::uint16_t>(std::exchange(ends, ends + sizeof(std::uint16_t)));
    if (!has_null_at(image, v.null_bit)) append_value(image.substr(at, end - at), compressed_[v.column], row);
    at = end;
  }
  if (at < image.size()) append_value(image.substr(at), compresses_tail_, row);
  row.u16(static_cast<std::uint16_t>(image.size()));
  const bool is_chosen = packs_ == Packs::half && row.size() <= limits::kRowBytesMax && block_hash(image) % 2 == 0;
  return is_chosen || row.size() + saving_min(image.size()) <= image.size() ? row.view() : image;
}

Bytes RowPacker::unpack(Bytes packed, char* to, const ColumnSet& left_out) const {
  const std::span<char> image(to, image_bytes(packed));
  if (image.size() < heap_) return {};
  work::add((fixed_.size() + variable_.size()) / 32 + image.size() / 256);
  Reader in(packed.substr(0, packed.size() - sizeof(std::uint16_t)));
  const Bytes bits(to, ends_);  // the first run brings them
  std::fill_n(to, ends_, '\0');
  for (const Fixed& f : fixed_) {
    if (!has_null_at(bits, f.null_bit)) in.raw(f.bytes).copy(to + f.offset, f.bytes);
  }
  std::size_t at = heap_;
  char* ends = to + ends_;
  for (const Variable& v : variable_) {
    if (!has_null_at(bits, v.null_bit)) {
      const std::optional<std::size_t> bytes = take_value(in, left_out[v.column], image.subspan(at));
      if (!bytes) return {};
      at += *bytes;
    }
    save(std::exchange(ends, ends + sizeof(std::uint16_t)), static_cast<std::uint16_t>(at));
  }
  const std::optional<std::size_t> tail = in.left() == 0 ? 0 : take_value(in, false, image.subspan(at));
  return tail && in.done() ? Bytes(to, at + *tail) : Bytes();
}

}  // namespace ndb::store
