// How a client asks for a rebuild that the definition does not need.
//
// A rebuild waits for the table's open transactions, and gives the table another id. So afterwards nobody writes who
// has looked the table up before. An SQL server relies on that when a table gets a rule that only such servers test.
#pragma once
#include <cstdint>

#include "meta/features.h"

namespace ndb::meta {

// As the revision of the table in RedefineTable, from kLevelWithDetails on.
inline constexpr std::uint32_t kNextRevision = UINT32_MAX;

}  // namespace ndb::meta
