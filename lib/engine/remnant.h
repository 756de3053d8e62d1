// A remnant is what memory keeps of a row whose whole image is in the value log (value_log.h):
//
//   [null bits and fixed columns that stay] [u16 length and bytes of each variable column that stays]
//   [head of the tail, and its values that stay]
//   [locator: u64 XXH3 of the image, u16 bytes, u16 offset / 4, u24 segment]
//
// A key of fixed columns has the same place in a remnant as in an image. For everything else a remnant is unpacked to a
// *hollow* image (store/row.h), in which the missing columns are empty or zero, and mean nothing.
#pragma once
#include <vector>

#include "store/row.h"
#include "store/row_packer.h"

namespace ndb::store {

// Where a whole image is in the value log, and how to recognise it.
struct Locator {
  static constexpr std::size_t kBytes = 15;
  static constexpr std::uint32_t kAlignment = 4, kOffsetsMax = kAlignment << 16, kSegmentsMax = 1u << 24;

  std::uint64_t hash = 0;
  std::uint32_t segment = 0, offset = 0;
  std::uint16_t bytes = 0;
  friend bool operator==(const Locator&, const Locator&) = default;

  static Locator in(Bytes remnant) {
    const char* p = remnant.data() + remnant.size() - kBytes;
    return {load<std::uint64_t>(p), load<std::uint32_t>(p + 11) >> 8, load<std::uint16_t>(p + 10) * kAlignment,
            load<std::uint16_t>(p + 8)};
  }
  void put(char* remnant, std::size_t remnant_bytes) const {
    char* p = remnant + remnant_bytes - kBytes;
    save(p, hash);
    save(p + 8, bytes);
    save(p + 11, segment << 8);
    save(p + 10, static_cast<std::uint16_t>(offset / kAlignment));
  }
};

// Which bytes of an image a remnant keeps. It stays valid when columns are added to the table.
class RemnantLayout {
 public:
  RemnantLayout() = default;
  // REQUIRES: the missing columns exist, and none is in the key.
  RemnantLayout(const RowShape& shape, const ColumnSet& missing);

  const ColumnSet& missing() const { return missing_; }
  // Both replace what `to` holds. The remnant's locator is left undefined.
  void pack(Bytes image, Writer& to) const;
  bool unpack(Bytes remnant, Writer& to) const;  // false: it is no remnant of this layout

 private:
  struct Run {
    std::uint16_t from, to;  // in the image
  };
  bool keeps_added(std::size_t i) const { return i >= added_kept_.size() || added_kept_[i]; }
  void pack_tail(Bytes tail, Writer& to) const;
  bool unpack_tail(Reader& in, Writer& to) const;

  ColumnSet missing_;
  std::vector<Run> fixed_;                        // that stay, ascending
  std::vector<bool> variable_kept_, added_kept_;  // in the order of their ends
  std::uint16_t ends_ = 0, heap_ = 0;
};

}  // namespace ndb::store
