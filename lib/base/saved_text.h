// Text as editors and other programs save it: with a byte order mark, as UTF-16 or UTF-32, with CR LF or CR at the ends
// of lines.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb {

inline constexpr std::size_t kEncodingBytes = 4;  // find_mark() and lacks_mark() look at these
struct ByteOrderMark {
  Bytes bytes;
  const char* encoding;
};
std::optional<ByteOrderMark> find_mark(Bytes start);
// A text without a mark begins with zero bytes, as UTF-16 and UTF-32 do. That is a reason to refuse it.
bool lacks_mark(Bytes start);

// A whole file as UTF-8 without a mark, each line end a line feed. Bytes that are not UTF-8 stay, because a comment may
// hold them. Fails for UTF-16 or UTF-32 that is damaged or has no mark; the sentence begins with "line N".
Result<std::string> decode_saved_text(Bytes file);
// The offset of the first byte that is not part of valid UTF-8, or npos.
std::size_t find_not_utf8(Bytes text);

}  // namespace ndb
