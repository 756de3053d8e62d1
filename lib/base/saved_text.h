// Text as editors and other programs save it: with a byte order mark, as UTF-16 or UTF-32, with CR LF or CR at the ends
// of lines.
#pragma once
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb {

enum class Encoding : std::uint8_t { utf8, utf16le, utf16be, utf32le, utf32be };
const char* name_of(Encoding e);  // "UTF-16LE"

struct FoundEncoding {
  Encoding encoding = Encoding::utf8;  // also for any other text of single bytes
  std::size_t mark_bytes = 0;
};
inline constexpr std::size_t kEncodingBytes = 4;  // find_encoding() looks at these
// By the byte order mark; without one, by the zero bytes in the first two characters.
FoundEncoding find_encoding(Bytes start);

// Appends the whole characters at the front of *text as UTF-8, and removes them from it. False: what remains begins
// with a value that is no character. UTF-8 is copied as it is.
bool append_as_utf8(Encoding from, Bytes* text, std::string* out);
void append_code_point(std::uint32_t code_point, std::string* out);

// A whole file as UTF-8 without a mark, each line end a line feed. Bytes that are not UTF-8 stay, because a comment may
// hold them. Fails for damaged UTF-16 or UTF-32; the sentence begins with "line N".
Result<std::string> decode_saved_text(Bytes file);
// The offset of the first byte that is not part of valid UTF-8, or npos.
std::size_t find_not_utf8(Bytes text);

}  // namespace ndb
