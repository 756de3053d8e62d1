// A row of a feed that was written just before ADD COLUMN. The feed prints it with the new columns, and with those it
// may be too large.
#pragma once
#include <span>

#include "store/row.h"

namespace ndb::apply {

// As RowShape::encode(). If the row is too large, it leaves out added columns that have the values of older rows.
// `shape` is that of `table`.
Failure encode_as_written(const meta::Table& table, const store::RowShape& shape, std::span<const store::Value> values,
                          Writer& image);

}  // namespace ndb::apply
