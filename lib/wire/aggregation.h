// The aggregates that a scan or a range asks for. With its flag, a request ends with their encoding
// (store/aggregation.h) and the number of these bytes, a u16; only the number of a snapshot follows. Instead of rows,
// the answer has the groups of the rows that it has examined (store/groups.h).
#pragma once
#include "base/bytes.h"

namespace ndb::wire {

inline constexpr std::uint8_t kWithAggregates = 32;  // in ScanRequest::flags and RangeRequest::flags

inline void put_aggregation(Writer& w, Bytes encoded) {
  w.raw(encoded);
  w.u16(static_cast<std::uint16_t>(encoded.size()));
}

// Takes it off the end of a request. False: the request is malformed.
inline bool take_aggregation(Bytes* request, Bytes* encoded) {
  if (request->size() < sizeof(std::uint16_t)) return false;
  request->remove_suffix(sizeof(std::uint16_t));
  const std::size_t bytes = load<std::uint16_t>(request->data() + request->size());
  if (request->size() < bytes) return false;
  *encoded = request->substr(request->size() - bytes);
  request->remove_suffix(bytes);
  return true;
}

}  // namespace ndb::wire
