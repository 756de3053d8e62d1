#include "footprint.h"

#include <algorithm>
#include <numbers>

#include "engine/index.h"
#include "engine/remnant.h"
#include "engine/slab.h"
#include "engine/tree.h"
#include "meta/tablespaces.h"
#include "store/row_packer.h"

namespace ndb::sizing {
namespace {

using store::HashIndex;

constexpr double kCacheLineBytes = 64;
constexpr double kSegmentBytes = HashIndex::kLines * kCacheLineBytes;
// A segment is split at about 90 % load, and extendible hashing averages ln 2 of that.
constexpr double kHashEntryBytes = kSegmentBytes / (HashIndex::kLines * HashIndex::kEntries * 0.9 * std::numbers::ln2);
// A leaf grows by an eighth, so half of that is free on average.
constexpr double kTreeEntryBytes = store::Tree::kRowBytes * (1 + 1.0 / 16);

struct Image {
  double least_bytes = 0;     // every row has them
  double variable_bytes = 0;  // on average
};

double least_image_bytes(const meta::Table& table) {
  if (const auto shape = store::RowShape::make(table)) return shape->image_bytes_min();
  double bytes = 0;  // the engine refuses the table, but its parts will need about as much
  for (const meta::Column& column : table.columns) bytes += least_bytes_of(column);
  return bytes;
}

// Rows of one size lose the same to their size class. Others lose half of the step between two classes on average.
double slot_bytes(const Image& image) {
  const double bytes = sizeof(store::Row) + image.least_bytes + image.variable_bytes;
  const auto in_one_slot = static_cast<std::uint32_t>(std::min<double>(bytes, limits::kRowBytesMax));
  const std::uint32_t slot = store::Slab::rounded(in_one_slot);
  if (image.variable_bytes == 0) return bytes + (slot - in_one_slot);
  return bytes + (store::Slab::rounded(slot + 1) - slot) / 2.0;
}

Image packed(const Image& image, double saved_bytes) {
  const double bytes = image.least_bytes + image.variable_bytes;
  const double saving = saved_bytes - sizeof(std::uint16_t);
  if (saving < static_cast<double>(store::RowPacker::saving_min(static_cast<std::size_t>(bytes)))) return image;
  return {.variable_bytes = bytes - saving};
}

Image remnant_of(Image image, const meta::Table& table, std::span<const double> mean_bytes) {
  const std::vector<std::uint16_t> on_disk = columns_for_disk(table);
  image.least_bytes += store::Locator::kBytes;
  image.variable_bytes = 0;
  for (std::size_t i = 0; i < table.columns.size(); i++) {
    if (std::ranges::binary_search(on_disk, i)) {
      image.least_bytes -= least_bytes_of(table.columns[i]);
    } else {
      image.variable_bytes += mean_bytes[i];
    }
  }
  return image;
}

}  // namespace

double least_bytes_of(const meta::Column& column) {
  return store::is_variable(column) ? sizeof(std::uint16_t) : store::stored_bytes(column);
}

Footprint& Footprint::operator+=(const Footprint& other) {
  bytes += other.bytes;
  bytes_with_disk += other.bytes_with_disk;
  hash_indexes += other.hash_indexes;
  return *this;
}

Footprint footprint_of(const meta::Table& table, double rows, std::span<const double> mean_bytes, double saved_bytes) {
  NDB_CHECK(mean_bytes.size() == table.columns.size());
  if (rows == 0) return {};
  const Image image{least_image_bytes(table), std::ranges::fold_left(mean_bytes, 0.0, std::plus())};
  const double slot = slot_bytes(packed(image, saved_bytes));
  const double slot_with_disk = std::min(slot, slot_bytes(remnant_of(image, table, mean_bytes)));
  const double entries = kHashEntryBytes + static_cast<double>(table.ordered.size()) * kTreeEntryBytes;
  return {.bytes = rows * (slot + entries), .bytes_with_disk = rows * (slot_with_disk + entries), .hash_indexes = 1};
}

// Blocks are split in halves, so they are filled to ln 2 on average.
Footprint footprint_of_postings(double postings, double run_bytes) {
  const double bytes = (postings * sizeof(std::uint32_t) + run_bytes) / std::numbers::ln2;
  return {.bytes = bytes, .bytes_with_disk = bytes};
}

double hash_segment_bytes() { return kSegmentBytes; }

}  // namespace ndb::sizing
