#include "store/charset.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "store/ascii.h"
#include "store/value.h"

namespace ndb::store {
namespace {

using meta::Charset;

// The characters of the bytes 0x80 to 0x9f in latin1, sorted.
constexpr char32_t kWindowsCharacters[] = {0x81,   0x8d,   0x8f,   0x90,   0x9d,   0x152,  0x153,  0x160,
                                           0x161,  0x178,  0x17d,  0x17e,  0x192,  0x2c6,  0x2dc,  0x2013,
                                           0x2014, 0x2018, 0x2019, 0x201a, 0x201c, 0x201d, 0x201e, 0x2020,
                                           0x2021, 0x2022, 0x2026, 0x2030, 0x2039, 0x203a, 0x20ac, 0x2122};

bool continues_character(char c) { return (c & 0xc0) == 0x80; }

// Unicode forbids one in UTF-8, but MySQL and MariaDB store it.
bool begins_with_surrogate(Bytes text) {
  return text.size() >= 3 && text[0] == '\xed' && (text[1] & 0xe0) == 0xa0 && continues_character(text[2]);
}

Bytes behind_ascii(Bytes text) {
  constexpr std::uint64_t kHighBits = 0x8080808080808080;
  while (text.size() >= sizeof kHighBits && (load<std::uint64_t>(text.data()) & kHighBits) == 0)
    text.remove_prefix(sizeof kHighBits);
  while (!text.empty() && (text.front() & 0x80) == 0) text.remove_prefix(1);
  return text;
}

}  // namespace

char32_t next_character(Bytes& text) {
  const std::size_t bytes = code_point_bytes(text);
  char32_t c = static_cast<unsigned char>(text.front());
  if (bytes > 1) c &= 0x7fu >> bytes;
  for (std::size_t i = 1; i < bytes; i++) c = c << 6 | (static_cast<unsigned char>(text[i]) & 0x3fu);
  text.remove_prefix(std::max<std::size_t>(bytes, 1));
  return bytes == 0 ? kStrayByte + c : c;
}

bool has_character(Charset charset, char32_t c) {
  switch (charset) {
    case Charset::ascii:
      return c < 0x80;
    case Charset::latin1:
      return c < 0x80 || (c >= 0xa0 && c <= 0xff) || std::ranges::binary_search(kWindowsCharacters, c);
    case Charset::utf8mb3:
      return c <= 0xffff;
    case Charset::utf8mb4:
      return c < kStrayByte;
    case Charset::binary:
      break;
  }
  return true;
}

bool includes(Charset wide, Charset narrow) {
  static constexpr Charset kGrowing[] = {Charset::ascii, Charset::latin1, Charset::utf8mb3, Charset::utf8mb4,
                                         Charset::binary};
  return std::ranges::find(kGrowing, narrow) <= std::ranges::find(kGrowing, wide);
}

bool valid_text(Charset charset, Bytes text) {
  for (text = behind_ascii(text); !text.empty(); text = behind_ascii(text)) {
    if (includes(charset, Charset::utf8mb3) && begins_with_surrogate(text)) {
      text.remove_prefix(3);
      continue;
    }
    const char32_t c = next_character(text);
    if (charset == Charset::ascii ? !is_ascii_escape(c) : !has_character(charset, c)) return false;
  }
  return true;
}

Error stored_text(const meta::Column& column, Bytes* text) {
  if (!valid_text(charset_of(column.collation), *text)) return Error::invalid_text;
  if (column.type == meta::Type::character) *text = without_blanks(*text);
  const bool fits = column.characters == 0 || prefix_of(column, *text, column.characters).size() == text->size();
  return fits ? Error::ok : Error::value_out_of_range;
}

Failure invalid_text(const meta::Column& column) {
  const Charset charset = charset_of(column.collation);
  return {Error::invalid_text,
          fmt::format("column '{}': the text is not valid in character set {}; it takes UTF-8{}", column.name,
                      name_of(charset), charset == Charset::utf8mb4 ? "" : " with characters of that set only")};
}

Bytes prefix_of(const meta::Column& column, Bytes value, std::uint32_t length) {
  if (column.collation == meta::Collation::none || value.size() <= length) return value.substr(0, length);
  Bytes rest = value;
  for (; length > 0 && !rest.empty(); length--) {
    if (begins_with_surrogate(rest)) rest.remove_prefix(2);
    next_character(rest);
  }
  return value.substr(0, value.size() - rest.size());
}

void TextCheck::take(Bytes piece) {
  constexpr std::size_t kCharacterBytesMax = 4;
  last_ += piece;
  if (last_.empty()) return;
  std::size_t begin = last_.size() - 1;
  while (begin > 0 && last_.size() - begin < kCharacterBytesMax && continues_character(last_[begin])) begin--;
  valid_ = valid_ && valid_text(charset_, Bytes(last_).substr(0, begin));
  last_.erase(0, begin);
}

}  // namespace ndb::store
