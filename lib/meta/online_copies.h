// A copy of a table that an SQL server fills while others write the table.
//
//   the server creates the copy, and holds it     the end of its statement drops the copy (meta::Hold)
//   it fills the copy, and follows the writers
//   it locks the table in the mode `alter`        the lock accepts a held copy, and its end drops that, too
//   it releases the hold, and completes the copy
//   ==== the copy replaces the table ===========  as under any such lock (meta/table_locks.h)
#pragma once
#include <cstdint>

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithOnlineCopies = 13;

}  // namespace ndb::meta
