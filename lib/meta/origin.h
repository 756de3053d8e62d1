// Which front end has defined a table.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

// The first byte of the entry of Table::server_image that any front end may write. It is always the last entry.
inline constexpr char kIndexCommentsEntry = 2;

// Ends the name of an ordered index that MariaDB does not see (schema/key_order.h).
inline constexpr std::string_view kInternalIndexSuffix = "$order";

inline bool is_defined_by_mariadb(const Table& t) {
  return !t.server_image.empty() && t.server_image.front() != kIndexCommentsEntry;
}

}  // namespace ndb::meta
