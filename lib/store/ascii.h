// Bytes above 127 in a column of the character set ascii. They are no characters, but MariaDB keeps them.
//
// Each is stored as an *escape*, the private code point U+F700 plus the byte. So the text remains UTF-8, has one
// character for each byte, and sorts as its bytes do. No other character set can take such a text.
#pragma once
#include "meta/ascii.h"

namespace ndb::store {

inline constexpr char32_t kAsciiEscapeBase = 0xf700;
constexpr bool is_ascii_escape(char32_t c) { return c >= kAsciiEscapeBase + 0x80 && c <= kAsciiEscapeBase + 0xff; }

bool has_seven_bits(Bytes text);
std::string with_ascii_escapes(Bytes bytes);
std::string without_ascii_escapes(Bytes text);  // REQUIRES: it is valid in ascii
std::size_t characters_in(Bytes piece);         // those that begin in this piece of UTF-8

// Whether only texts of seven bits can go from one column to the other.
inline bool crosses_ascii(const meta::Column& from, const meta::Column& to) { return is_ascii(from) != is_ascii(to); }

}  // namespace ndb::store
