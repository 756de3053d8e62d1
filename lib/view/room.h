// Whether a data node has room. Every operation that needs DataMemory asks judge_room(), for its dry run and for its
// real run; mgmt/room.h works out the figures for each kind. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/errors.h"
#include "base/ids.h"

namespace ndb::view {

struct RoomNeed {            // in bytes
  NodeId node = 0;           // 0: one that does not exist yet
  std::uint64_t memory = 0;  // its DataMemory
  std::uint64_t used = 0, more = 0;
  std::uint64_t doubt = 0;  // `more` may be too high by so much
  bool loads = false;       // the node starts or joins, which may also take the reserve that inserts leave
};

struct RoomVerdict {
  Failure refusal{};      // not_enough_memory, with the node and the missing amount
  std::string warning{};  // it may not fit
};

// `what`: the subject of the sentence, in the plural: "the rows to move".
RoomVerdict judge_room(const RoomNeed& need, std::string_view what);

}  // namespace ndb::view
