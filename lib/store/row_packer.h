// The short form in which a data node keeps rows with many NULLs, or with long values in COMPRESSED columns. Only
// memory and checkpoints have it, and each replica decides for itself. Everything else sees the image (row.h).
//
//   [null bits] [the fixed columns that are not null]
//   [each variable column that is not null, and the tail if there is one: u16 length, bytes]
//   [u16 length of the image]
//
// If the highest bit of a length is set, the bytes are a frame of Zstandard. A key of fixed columns has the same place
// as in the image.
#pragma once
#include <algorithm>
#include <bitset>
#include <vector>

#include "store/row.h"

namespace ndb::store {

using ColumnSet = std::bitset<limits::kColumnsMax>;

// Those of meta::compressed_columns() that no key and no index needs.
ColumnSet columns_to_compress(const meta::Table& t, const meta::Table& owner);

class RowPacker {
 public:
  enum class Packs : std::uint8_t {
    none,  // it only unpacks
    worthwhile,
    half,  // for tests: every other row, even if that saves nothing
  };
  static constexpr std::size_t kCompressedMin = 100;  // bytes of a value
  static constexpr std::size_t saving_min(std::size_t image_bytes) { return std::max(16UZ, image_bytes / 16); }

  RowPacker() = default;  // it knows no table, and packs nothing
  RowPacker(const RowShape& shape, Packs packs, const ColumnSet& compressed = {});

  const ColumnSet& compressed() const { return compressed_; }
  // False: pack() would return the image. REQUIRES here and there: a valid image.
  bool may_pack(Bytes image) const {
    for (std::size_t i = 0; i < watched_null_bytes_; i++) {
      if (image[i] != 0) return true;
    }
    return tries_all_;
  }
  // The packed row, which is valid until this thread's next call, or the image itself if that is not worth it.
  Bytes pack(Bytes image) const;

  static std::size_t image_bytes(Bytes packed) { return load<std::uint16_t>(packed.end() - sizeof(std::uint16_t)); }
  // Writes the image to `to`, which has room for image_bytes(). Values of the columns `left_out` may come back empty.
  // Empty: the row is malformed. REQUIRES: it has at least two bytes.
  Bytes unpack(Bytes packed, char* to, const ColumnSet& left_out = {}) const;

 private:
  struct Fixed {  // a nullable column, or a run of others
    std::uint16_t offset, bytes, null_bit;
  };
  struct Variable {
    std::uint16_t column, null_bit;
  };
  std::size_t bytes_of_nulls(Bytes image) const;

  std::vector<Fixed> fixed_;               // in the order of the image; the first one has the null bits
  std::vector<Variable> variable_;         // in the order of their ends
  std::vector<std::uint16_t> null_costs_;  // by null bit: the bytes that the column takes in an image even so
  ColumnSet compressed_;
  std::uint16_t ends_ = 0, heap_ = 0;
  std::uint16_t watched_null_bytes_ = 0;
  bool tries_all_ = false, compresses_tail_ = false;
  Packs packs_ = Packs::none;
};

}  // namespace ndb::store
