// Some columns of a table's rows: what a scan sends when its owner does not read the others.
//
// A packed row is the image (row.h) without the bytes of the other columns. Unpacked, it is an image again, in which
// those columns are empty or zero, and mean nothing. The key and the tail of added columns always stay, and so do runs
// of fixed columns that are too short to be worth cutting out.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "store/row.h"

namespace ndb::store {

class Projection {
 public:
  // The form in which a request names its columns: a bit for each, up to the last one that is wanted.
  static std::string bits_of(std::span<const std::uint16_t> columns);

  Projection(const RowShape& shape, Bytes bits);  // any bits will do
  bool keeps_all() const { return cuts_.empty() && !drops_variable_; }
  bool packs_images() const { return cuts_.empty(); }  // a packed row needs no unpacking

  // Both append a u32 length and the row. REQUIRES: a valid image.
  void pack(Bytes image, Writer& to) const;
  bool unpack(Bytes packed, Writer& to) const;  // false: it is too short

 private:
  struct Cut {
    std::uint16_t from, to;  // in the image
  };
  std::vector<Cut> cuts_;   // ascending
  std::vector<bool> kept_;  // of the variable columns, in the order of their ends
  std::uint16_t ends_, heap_, cut_bytes_ = 0;
  bool drops_variable_ = false;
};

}  // namespace ndb::store
