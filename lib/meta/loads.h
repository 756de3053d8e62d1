// A load that commits in parts into an empty table, and yet leaves all its rows or none.
//
//   the owner takes a lock that rewrites the table   its own transactions go on; it makes sure that the table is empty
//   it creates an empty copy of the table            the end of the lock now truncates the table
//   it commits its parts, and waits for the disks    nobody else reads or writes them
//   ==== it drops the copy ========================  the rows stay
//   it ends the lock
//
// The copy only marks the load as unfinished, and says where the AUTO_INCREMENT counter of the truncated table starts.
#pragma once
#include <cstdint>

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithUndoneLoads = 13;

}  // namespace ndb::meta
