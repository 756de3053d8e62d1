#include "text_codec.h"

#include "dictionary.h"

namespace ndb::mariadb {
namespace {

// Plane 15 has the codes of one and two bytes. Those of three exist only in EUC-JP, where all have the same first byte.
constexpr my_wc_t kFirstEscape = 0xF0000, kFirstLongEscape = 0x100000;
constexpr char kLongCodeLead = '\x8F';

const uchar* begin_of(Bytes text) { return reinterpret_cast<const uchar*>(text.data()); }

std::optional<my_wc_t> escape_of(Bytes code) {
  const bool is_long_code = code.size() == 3 && code.front() == kLongCodeLead;
  if (is_long_code) code.remove_prefix(1);
  if (code.size() > 2) return std::nullopt;
  my_wc_t number = 0;
  for (const char byte : code) number = number << 8 | static_cast<uchar>(byte);
  return (is_long_code ? kFirstLongEscape : kFirstEscape) + number;
}

void append_code_of(my_wc_t escape, std::string* text) {
  if (escape >= kFirstLongEscape) text->push_back(kLongCodeLead);
  if ((escape & 0xFF00) != 0) text->push_back(static_cast<char>(escape >> 8));
  text->push_back(static_cast<char>(escape));
}

bool append_character(const CHARSET_INFO& charset, my_wc_t character, std::string* text) {
  uchar code[MY_CS_MBMAXLEN];
  const int size = charset.wc_mb(character, std::begin(code), std::end(code));
  if (size > 0) text->append(view_of(code, static_cast<std::size_t>(size)));
  return size > 0;
}

}  // namespace

TextCodec::TextCodec(const CHARSET_INFO* charset, Escapes escapes)
    : charset_(charset),
      verbatim_(charset == &my_charset_bin || view_of(charset->cs_name).starts_with("utf8")),
      ascii_based_(my_charset_is_ascii_based(charset) != 0),
      escapes_(escapes == Escapes::yes && !verbatim_ && charset->mbminlen == 1 &&
               view_of(charset->cs_name) != "latin1"),
      is_ascii_(escapes == Escapes::of_ascii) {}

// Takes the first character off the text, and returns its code point or its escape.
std::optional<my_wc_t> TextCodec::take_character(Bytes* text, bool keeps_ascii_apart) const {
  const uchar *begin = begin_of(*text), *end = begin + text->size();
  my_wc_t character = 0;
  const int known = charset_->mb_wc(&character, begin, end);
  const int size = known > 0 || !escapes_ ? known : charset_->charlen(begin, end);
  if (size <= 0) return std::nullopt;
  const Bytes code = text->substr(0, static_cast<std::size_t>(size));
  text->remove_prefix(code.size());
  if (keeps_ascii_apart) return store::has_seven_bits(code) ? character : escape_of(code);
  std::string back;
  if (!escapes_ || (known > 0 && append_character(*charset_, character, &back) && back == code)) return character;
  return escape_of(code);
}

std::optional<std::string> TextCodec::utf8_of(Bytes text, bool keeps_ascii_apart) const {
  std::string utf8;
  while (!text.empty()) {
    const std::optional<my_wc_t> character = take_character(&text, keeps_ascii_apart);
    if (!character || !append_character(my_charset_utf8mb4_bin, *character, &utf8)) return std::nullopt;
  }
  return utf8;
}

// A stored text that is all ASCII is read as it is, so no other text may turn into one.
bool TextCodec::encode(Bytes* text, std::string* scratch) const {
  if (is_ascii_) {
    *text = *scratch = store::with_ascii_escapes(*text);
    return true;
  }
  std::optional<std::string> utf8 = utf8_of(*text, false);
  if (utf8 && escapes_ && is_same(*utf8)) utf8 = utf8_of(*text, true);
  if (utf8) *text = *scratch = std::move(*utf8);
  return utf8.has_value();
}

bool TextCodec::decode(Bytes* text, std::string* scratch) const {
  if (is_ascii_) {
    *text = *scratch = store::without_ascii_escapes(*text);
    return true;
  }
  std::string converted;
  converted.reserve(text->size());
  for (const uchar *at = begin_of(*text), *end = at + text->size(); at < end;) {
    my_wc_t character = 0;
    const int size = my_charset_utf8mb4_bin.mb_wc(&character, at, end);
    if (size <= 0) return false;
    at += size;
    if (escapes_ && character >= kFirstEscape) {
      append_code_of(character, &converted);
    } else if (!append_character(*charset_, character, &converted)) {
      return false;
    }
  }
  *text = *scratch = std::move(converted);
  return true;
}

}  // namespace ndb::mariadb
