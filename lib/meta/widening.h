// Changes of a column's type that leave every stored byte, hash and sort key as it is. They need no rebuild from
// kLevelWithInstantChanges on.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

// A VARCHAR or VARBINARY gets longer, an ENUM or SET gets further members, or one of these or JSON becomes plain text.
bool is_widening(const Column& from, const Column& to);
bool widens_a_column(const Table& from, const Table& to);  // columns are matched by their places

// `old` with those types of `target` that it can take at this level without a rebuild. Ask needs_rebuild() and its like
// about the result.
Table widened(const Table& old, const Table& target, std::uint8_t level);

}  // namespace ndb::meta
