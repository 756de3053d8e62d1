// The order in which backups were made. Their ids do not tell it: callers may choose them, often from a clock that
// wraps.
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithAnyBackupIds = 10;  // below it, they only grow

std::vector<const Backup*> backups_by_age(const Catalog& c);  // the oldest first

}  // namespace ndb::meta
