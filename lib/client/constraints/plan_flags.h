// Flags of an operation that only its WritePlan reads. They use bits that the data nodes read only in other operations.
#pragma once
#include "wire/messages.h"

namespace ndb::client {

// Of a remove: foreign keys act on it even if the same request then inserts a row with its key.
inline constexpr std::uint8_t kFinalRemove = wire::kAbsent;

}  // namespace ndb::client
