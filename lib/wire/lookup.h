// The call `lookup` (docs/internals/PROTOCOL.md, "Look-ups"): the rows of one fragment for many values of an ordered
// index.
//
//   request   u32 request, LookupRequest, the filter, the keys, the columns (columns.h), the u64 of a snapshot
//   a key     u16 bytes, and the beginning that the sort keys of its rows share (store/sort_order.h)
//   answer    for the first keys, at least one: u32 bytes and the rows as in scan_batch; or only kTooManyRows
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

inline constexpr std::uint32_t kLookupKeysMax = 4096;  // in a request
inline constexpr std::uint32_t kLookupRowsMax = 256;   // of one key in one fragment; fewer if they are wide
inline constexpr std::uint32_t kTooManyRows = UINT32_MAX;

inline constexpr std::uint8_t kLookupInSnapshot = 1;  // in LookupRequest::flags, beside kWithColumns

#pragma pack(push, 1)
struct LookupRequest {
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t keys;
  std::uint64_t view;   // Distribution::view of the table in the client's catalog
  std::uint64_t index;  // meta::OrderedIndex::id
  std::uint32_t filter_bytes;
  std::uint8_t flags;
};
#pragma pack(pop)
static_assert(sizeof(LookupRequest) == 29);

}  // namespace ndb::wire
