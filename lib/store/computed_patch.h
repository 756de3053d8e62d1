// A patch (row.h) may begin with entries whose values the data node computes from the old row:
//
//   {u16 column, u8 kComputedEntry, u32 length, an expression (expression.h)}
//
// The column is an integer or a decimal, and the expression has its scale.
#pragma once
#include "store/expression.h"

namespace ndb::store {

inline constexpr std::uint8_t kComputedEntry = 2;

void add_computed_entry(std::uint16_t column, Bytes expression, Writer& patch);
// As RowShape::apply_update(), which calls it. value_out_of_range: a value is undecided, or does not fit its column.
Error apply_computed_patch(const RowShape& shape, Bytes old_image, Bytes patch, Writer& new_image);

}  // namespace ndb::store
