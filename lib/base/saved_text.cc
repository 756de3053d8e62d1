#include "base/saved_text.h"

#include <algorithm>
#include <cstring>

#include "base/text.h"
#include "base/utf8.h"

namespace ndb {

namespace {

std::uint32_t code_unit_at(Bytes text, std::size_t width, bool big_endian) {
  std::uint32_t unit = 0;
  for (std::size_t i = 0; i < width; i++)
    unit = unit << 8 | static_cast<unsigned char>(text[big_endian ? i : width - 1 - i]);
  return unit;
}

}  // namespace

const char* name_of(Encoding e) {
  static constexpr const char* kNames[] = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};
  return kNames[static_cast<int>(e)];
}

FoundEncoding find_encoding(Bytes start) {
  if (start.starts_with(kByteOrderMark)) return {Encoding::utf8, kByteOrderMark.size()};
  if (start.starts_with(Bytes("\xff\xfe\0\0", 4))) return {Encoding::utf32le, 4};
  if (start.starts_with(Bytes("\0\0\xfe\xff", 4))) return {Encoding::utf32be, 4};
  if (start.starts_with("\xff\xfe")) return {Encoding::utf16le, 2};
  if (start.starts_with("\xfe\xff")) return {Encoding::utf16be, 2};
  std::string zeros;
  for (const char c : start.substr(0, kEncodingBytes)) zeros += c == 0 ? '0' : 'x';
  if (zeros == "x0x0") return {Encoding::utf16le, 0};
  if (zeros == "0x0x") return {Encoding::utf16be, 0};
  if (zeros == "x000") return {Encoding::utf32le, 0};
  if (zeros == "000x") return {Encoding::utf32be, 0};
  return {};
}

void append_code_point(std::uint32_t code_point, std::string* out) {
  const int more = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  static constexpr unsigned kFirst[] = {0, 0xc0, 0xe0, 0xf0};
  *out += static_cast<char>(kFirst[more] | code_point >> (6 * more));
  for (int i = more - 1; i >= 0; i--) *out += static_cast<char>(0x80 | (code_point >> (6 * i) & 0x3f));
}

bool append_as_utf8(Encoding from, Bytes* text, std::string* out) {
  if (from == Encoding::utf8) {
    out->append(*text);
    text->remove_prefix(text->size());
    return true;
  }
  const std::size_t width = from == Encoding::utf16le || from == Encoding::utf16be ? 2 : 4;
  const bool big_endian = from == Encoding::utf16be || from == Encoding::utf32be;
  while (text->size() >= width) {
    std::uint32_t c = code_unit_at(*text, width, big_endian);
    const bool pair = width == 2 && c >= 0xd800 && c < 0xdc00;
    if (pair) {
      if (text->size() < 4) break;
      const std::uint32_t low = code_unit_at(text->substr(2), 2, big_endian);
      if (low < 0xdc00 || low > 0xdfff) return false;
      c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
    }
    if (c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff)) return false;
    append_code_point(c, out);
    text->remove_prefix(pair ? 4 : width);
  }
  return true;
}

Result<std::string> decode_saved_text(Bytes file) {
  const FoundEncoding found = find_encoding(file);
  file.remove_prefix(found.mark_bytes);
  std::string text;
  append_as_utf8(found.encoding, &file, &text);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < text.size(); i++) {
    if (text[i] != '\r' || text[i + 1] != '\n') text[kept++] = text[i] == '\r' ? '\n' : text[i];
  }
  text.resize(kept);
  if (file.empty()) return text;
  return Failure{Error::bad_message, fmt::format("line {} is not valid {}; save the file as UTF-8",
                                                 std::ranges::count(text, '\n') + 1, name_of(found.encoding))};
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
