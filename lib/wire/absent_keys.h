// A locking read with kAbsent locks its key if there is no row, in the mode of the read. UPDATE and DELETE need an
// exclusive lock on a row that exists, but must only keep inserts away from a key that has none.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

inline constexpr std::uint8_t kLevelWithSharedAbsence = 13;

// In Operation::flags, beside kAbsent: the lock on an absent key is a shared one. Only writes can be planned.
inline constexpr std::uint8_t kSharedIfAbsent = kPlanned;

}  // namespace ndb::wire
