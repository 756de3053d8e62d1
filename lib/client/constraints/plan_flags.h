// Flags of an operation that only its WritePlan reads. They use bits that the data nodes read only in other operations.
#pragma once
#include "wire/messages.h"

namespace ndb::client {

// Of a write: its request is tested and cascades row by row, in InnoDB's order (constraint_walk.h). Foreign keys act on
// such a remove even if the same request then inserts a row with its key.
inline constexpr std::uint8_t kRowByRow = wire::kAbsent;

}  // namespace ndb::client
