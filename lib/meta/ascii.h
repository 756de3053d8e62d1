// The room that a column of the character set ascii has for escapes (store/ascii.h).
#pragma once
#include <algorithm>

#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint32_t kAsciiEscapeBytes = 3;

inline bool is_ascii(const Column& c) {
  return c.collation == Collation::ascii_general_ci || c.collation == Collation::ascii_bin;
}

// Column::length counts one byte for each character of ascii.
inline std::uint32_t length_with_escapes(const Column& c) {
  return is_ascii(c) ? std::min(kAsciiEscapeBytes * c.length, limits::kRowBytesMax) : c.length;
}

inline std::uint32_t key_bytes_for_escapes(const Table& t) {  // beyond key_bytes_max()
  std::uint32_t bytes = 0;
  for (const std::uint16_t n : t.primary_key) bytes += length_with_escapes(t.columns[n]) - t.columns[n].length;
  return bytes;
}

}  // namespace ndb::meta
