#include "base/saved_text.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/converter.h"
#include "base/text.h"
#include "base/utf8.h"

namespace ndb {

std::optional<ByteOrderMark> find_mark(Bytes start) {
  static constexpr ByteOrderMark kMarks[] = {{kByteOrderMark, "UTF-8"},
                                             {{"\xff\xfe\0\0", 4}, "UTF-32LE"},
                                             {{"\0\0\xfe\xff", 4}, "UTF-32BE"},
                                             {"\xff\xfe", "UTF-16LE"},
                                             {"\xfe\xff", "UTF-16BE"}};
  for (const ByteOrderMark& mark : kMarks) {
    if (start.starts_with(mark.bytes)) return mark;
  }
  return {};
}

bool lacks_mark(Bytes start) { return !find_mark(start) && std::ranges::count(start.substr(0, kEncodingBytes), 0) > 1; }

Result<std::string> decode_saved_text(Bytes file) {
  if (lacks_mark(file))
    return Failure{Error::bad_message, "line 1 holds zero bytes; save the file as UTF-8, or with a byte order mark"};
  const ByteOrderMark mark = find_mark(file).value_or(ByteOrderMark{{}, "UTF-8"});
  file.remove_prefix(mark.bytes.size());
  std::string text;
  if (Bytes(mark.encoding) == "UTF-8")
    text = std::exchange(file, {});
  else if (auto converter = Converter::open(mark.encoding))
    converter->append(&file, &text);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < text.size(); i++) {
    if (text[i] != '\r' || text[i + 1] != '\n') text[kept++] = text[i] == '\r' ? '\n' : text[i];
  }
  text.resize(kept);
  if (file.empty()) return text;
  return Failure{Error::bad_message, fmt::format("line {} is not valid {}; save the file as UTF-8",
                                                 std::ranges::count(text, '\n') + 1, mark.encoding)};
}

std::size_t find_not_utf8(Bytes text) {
  for (std::size_t at = 0; at < text.size();) {
    std::uint64_t words[2];
    if (text.size() - at >= sizeof words) {
      std::memcpy(words, text.data() + at, sizeof words);
      if (((words[0] | words[1]) & 0x8080808080808080) == 0) {
        at += sizeof words;
        continue;
      }
    }
    const std::size_t bytes = code_point_bytes(text.substr(at));
    if (bytes == 0) return at;
    at += bytes;
  }
  return Bytes::npos;
}

}  // namespace ndb
