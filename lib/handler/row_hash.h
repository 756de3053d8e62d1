// Tells whether a user has changed a row. Removing the parts of a dropped column changes its image, but no value.
#pragma once
#include "store/row.h"

namespace ndb::handler {

// `image` is empty if there is no row.
inline std::uint64_t hash_of_values(const store::RowShape& shape, Bytes image) {
  if (!shape.has_dropped() || image.empty()) return block_hash(image);
  Writer values;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    if (shape.column(c).dropped) continue;
    values.u8(shape.is_null(image, c) ? 1 : 0);
    values.bytes32(shape.stored(image, c));
  }
  return block_hash(values.view());
}

inline bool has_same_values(const store::RowShape& shape, Bytes a, Bytes b) {
  return a == b || hash_of_values(shape, a) == hash_of_values(shape, b);
}

}  // namespace ndb::handler
