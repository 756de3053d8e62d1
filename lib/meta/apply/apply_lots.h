// Tables that are dropped while a reorganisation moves them. They leave its lot in the same entry, in any phase, and
// the lot's other tables go on where they are. A truncation and the end of a copy drop the old table, too.
#pragma once
#include "meta/apply/apply_rules.h"

namespace ndb::meta::rules {

inline constexpr std::uint8_t kLevelWithDropsFromLots = 13;

// Erases this one table, without its hidden ones. REQUIRES: schema_lock() allows it.
void erase_from_catalog(Change& change, TableId id);

}  // namespace ndb::meta::rules
