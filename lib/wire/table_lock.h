// The calls about table locks (docs/internals/PROTOCOL.md, "Table locks"). Each begins with u32 request.
//
//   Type::table_lock, to a data node    u64 id, the tables (meta/table_locks.h); none ends the lock.
//                                       The answer is the u64 version of a catalog that has the change.
//   Type::table_users, to a worker      u64 id; its owner may add the u64 view in which to admit reads, or 0.
//                                       The answer is TableUsers.
#pragma once
#include <cstdint>

namespace ndb::wire {

#pragma pack(push, 1)
struct TableUsers {
  std::uint64_t version = 0, view = 0;  // of the worker's catalog
  std::uint8_t gone = 0;                // 1: it knows the lock, and the transactions from before it have ended
};
#pragma pack(pop)

}  // namespace ndb::wire
