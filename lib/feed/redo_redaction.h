// Pieces of a redo log for a reader that may not see some tables. A piece can begin and end anywhere.
#pragma once
#include <optional>
#include <set>

#include "store/redo.h"

namespace ndb::feed {

// `position`: that of the piece in its log.
std::optional<store::RedoBlockHead> first_head(std::uint64_t position, Bytes piece);

// How long the piece must be to include its first block; 0 if it has none. At most its size and one largest block.
std::size_t bytes_through_first_block(std::uint64_t position, Bytes piece);

// Zeroes the records of these tables, and whatever lies outside an intact block. An incomplete last block is cut off.
// All positions stay, the checksums fit again, and a reader still sees that those tables have changed.
void redact(std::uint64_t position, const std::set<TableId>& hidden, std::string* piece);

}  // namespace ndb::feed
