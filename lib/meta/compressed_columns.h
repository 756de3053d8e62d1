// Which columns the data nodes compress (store/row_packer.h). A column must not leave this set while its rows stay,
// because they would then grow at the next restart.
#pragma once
#include <vector>

#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithCompressedParts = 13;

bool has_compressed_columns(const Table& t);  // that MariaDB has defined as COMPRESSED

// A side table that is made for such a table compresses its parts for as long as it exists.
void mark_compressed_parts(const Table& owner, Table* side);

// The COMPRESSED ones, and the dropped ones, which may have been. `owner` is `t`, or the table whose copy it is.
std::vector<std::uint16_t> compressed_columns(const Table& t, const Table& owner);

}  // namespace ndb::meta
