// The columns that a scan or a range asks for. With its flag, a request ends with their bits (store/projection.h) and
// the number of these bytes, a u8; only the number of a snapshot follows. The rows of the answer are packed.
#pragma once
#include "base/bytes.h"

namespace ndb::wire {

inline constexpr std::uint8_t kWithColumns = 16;  // in ScanRequest::flags and RangeRequest::flags

inline void put_columns(Writer& w, Bytes bits) {
  w.raw(bits);
  w.u8(static_cast<std::uint8_t>(bits.size()));
}

// Takes them off the end of a request. False: it is malformed.
inline bool take_columns(Bytes* request, Bytes* bits) {
  if (request->empty()) return false;
  const std::size_t bytes = static_cast<std::uint8_t>(request->back());
  if (request->size() <= bytes) return false;
  *bits = request->substr(request->size() - 1 - bytes, bytes);
  request->remove_suffix(bytes + 1);
  return true;
}

}  // namespace ndb::wire
