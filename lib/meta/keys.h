// What the keys and indexes of a table ask of the cluster and of its rows.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

// A key or an index is too long for a cluster below kLevelWithLongKeys, or a unique one has a floating-point column.
// REQUIRES: their columns exist.
bool has_long_keys(const Table& t);
// Most bytes of a stored primary key. REQUIRES: its columns exist.
std::uint32_t key_bytes_max(const Table& t);
// The longest prefix of a TEXT or BLOB column in any index; 0 for other columns. A row holds that much of a value that
// is stored in parts (store/long_value.h).
std::uint32_t head_length(const Table& t, std::size_t column);

}  // namespace ndb::meta
