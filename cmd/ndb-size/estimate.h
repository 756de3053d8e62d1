// The memory of one replica of a table, with all its hidden tables.
#pragma once
#include "contents.h"
#include "footprint.h"

namespace ndb::sizing {

Footprint estimate(const meta::Table& table, const Contents& contents);

}  // namespace ndb::sizing
