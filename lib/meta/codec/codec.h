// Shared by the codecs of this folder: bounded strings and counts. All input is checked against the bytes left before
// anything is allocated, so garbage costs no more than its own length.
#pragma once
#include <string>

#include "base/bytes.h"
#include "env/limits.h"

namespace ndb::meta::codec {

inline constexpr std::uint8_t kFormat = 1;  // first byte of an encoded table, catalog or command

inline std::string text(Reader& r, std::size_t max = limits::kMetaTextBytesMax) {
  const std::uint32_t n = r.u32();
  if (n > max) {
    r.fail();
    return {};
  }
  return std::string(r.raw(n));
}
inline bool flag(Reader& r) {
  const std::uint8_t v = r.u8();
  if (v > 1) r.fail();
  return v == 1;
}
inline void flag(Writer& w, bool v) { w.u8(v ? 1 : 0); }
// Two flags in one byte, for a format that had only the first.
inline void flags(Writer& w, bool first, bool second) { w.u8((first ? 1 : 0) | (second ? 2 : 0)); }
inline void flags(Reader& r, bool* first, bool* second) {
  const std::uint8_t v = r.u8();
  if (v > 3) r.fail();
  *first = (v & 1) != 0;
  *second = (v & 2) != 0;
}
inline void flags(Writer& w, bool first, bool second, bool third) {
  w.u8((first ? 1 : 0) | (second ? 2 : 0) | (third ? 4 : 0));
}
inline void flags(Reader& r, bool* first, bool* second, bool* third) {
  const std::uint8_t v = r.u8();
  if (v > 7) r.fail();
  *first = (v & 1) != 0;
  *second = (v & 2) != 0;
  *third = (v & 4) != 0;
}
template <class E>
E number(Reader& r, E last, E first = E{}) {  // an enum of one byte
  const std::uint8_t v = r.u8();
  if (v > static_cast<std::uint8_t>(last) || v < static_cast<std::uint8_t>(first)) {
    r.fail();
    return first;
  }
  return static_cast<E>(v);
}
// Reads a count of items, each of at least `bytes_each` bytes.
inline std::uint32_t count(Reader& r, std::size_t max, std::size_t bytes_each) {
  const std::uint32_t n = r.u32();
  if (n > max || std::size_t{n} * bytes_each > r.left()) {
    r.fail();
    return 0;
  }
  return n;
}
inline void count(Writer& w, std::size_t n) { w.u32(static_cast<std::uint32_t>(n)); }
inline void format(Reader& r) {
  if (r.u8() != kFormat) r.fail();
}

}  // namespace ndb::meta::codec
