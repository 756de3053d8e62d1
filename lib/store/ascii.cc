#include "store/ascii.h"

#include <algorithm>

#include "store/charset.h"

namespace ndb::store {

bool has_seven_bits(Bytes text) {
  char all = 0;
  for (const char c : text) all = static_cast<char>(all | c);
  return (all & 0x80) == 0;
}

std::string with_ascii_escapes(Bytes bytes) {
  std::string text;
  for (const char byte : bytes) {
    if ((byte & 0x80) == 0) {
      text += byte;
      continue;
    }
    const char32_t c = kAsciiEscapeBase + static_cast<unsigned char>(byte);
    text += {static_cast<char>(0xe0 | c >> 12), static_cast<char>(0x80 | (c >> 6 & 0x3f)),
             static_cast<char>(0x80 | (c & 0x3f))};
  }
  return text;
}

std::string without_ascii_escapes(Bytes text) {
  std::string bytes;
  while (!text.empty()) bytes += static_cast<char>(next_character(text));
  return bytes;
}

std::size_t characters_in(Bytes piece) {
  return static_cast<std::size_t>(std::ranges::count_if(piece, [](char byte) { return (byte & 0xc0) != 0x80; }));
}

}  // namespace ndb::store
