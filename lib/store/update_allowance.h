// An open transaction holds the whole new image of each row that it updates, however little it has changed. So a small
// statement can need much memory, and updates count against DataMemory earlier than other changes do.
#pragma once
#include "env/limits.h"

namespace ndb::store {

inline constexpr std::size_t kUnchargedUpdateBytes = std::size_t{4} << 20;  // of one transaction in one fragment
static_assert(kUnchargedUpdateBytes < limits::kRedoUnderWayMax);

}  // namespace ndb::store
