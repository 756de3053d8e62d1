#include "load/text_decoder.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "base/utf8.h"
#include "store/charset.h"

namespace ndb::loading {

namespace {

bool needs_no_converter(const std::string& name) {
  return std::ranges::any_of(
      std::initializer_list<Bytes>{"", kBinaryEncoding, "utf-8", "utf8", "utf8mb3", "utf8mb4", "utf-8-sig"},
      [&](Bytes known) { return same_name(name, known); });
}

// MySQL means big-endian by these names, and iconv the processor's order.
bool leaves_byte_order_open(const std::string& name) {
  std::string plain = lowered(name);
  std::erase(plain, '-');
  return plain == "utf16" || plain == "utf32" || plain == "ucs2" || plain == "ucs4";
}

}  // namespace

bool TextDecoder::knows(const std::string& encoding) {
  return needs_no_converter(encoding) || Converter::open(charset_named(encoding).iconv_name);
}

TextDecoder::TextDecoder(const TextEncoding& encoding)
    : name_(encoding.name), charset_(charset_named(name_)), misread_(charset_.misread) {
  if (encoding.written_by_mysql) misread_ += charset_.misread_from_mysql;
}

Failure TextDecoder::choose(Assumptions* assumed) {
  chosen_ = true;
  if (name_.empty() && lacks_mark(waiting_)) {
    return {Error::bad_message,
            "it begins with zero bytes; name its encoding, such as --encoding=UTF-16LE, or give --encoding=binary"};
  }
  if (const auto mark = find_mark(waiting_); mark && name_ != kBinaryEncoding) {
    waiting_.erase(0, mark->bytes.size());
    name_ = mark->encoding;
    charset_ = {name_};
    misread_.clear();
    wide_ = mark->bytes != kByteOrderMark;
    assumed->add(name_ + " with a byte order mark");
  }
  if (leaves_byte_order_open(name_) && !waiting_.empty()) {
    return {Error::bad_message,
            "it has no byte order mark; name the order too, as in --encoding=UTF-16LE or --encoding=UTF-16BE"};
  }
  if (needs_no_converter(name_)) return {};
  converter_ = Converter::open(charset_.iconv_name);
  return converter_ ? Failure{} : Failure{Error::os_failed, "this system's iconv lacks the encoding " + name_};
}

// Where MySQL and iconv differ at all, they also differ about the characters for private use.
std::size_t TextDecoder::find_misread(Bytes converted) const {
  if (misread_.empty()) return Bytes::npos;
  for (Bytes rest = converted; !rest.empty();) {
    const std::size_t at = converted.size() - rest.size();
    const char32_t c = store::next_character(rest);
    if (c >= 0x80 && (misread_.contains(c) || (c >= 0xe000 && c <= 0xf8ff))) return at;
  }
  return Bytes::npos;
}

Failure TextDecoder::decode(std::string* text, std::size_t from, bool last, Assumptions* assumed) {
  if (chosen_ && !converter_) return {};
  waiting_.append(*text, from);
  text->resize(from);
  if (!chosen_) {
    const bool short_line = waiting_.size() > 1 && waiting_.ends_with('\n') && !waiting_.contains('\0') &&
                            static_cast<unsigned char>(waiting_[0]) < 0x80;  // its writer may wait for the result
    if (waiting_.size() < kEncodingBytes && !last && !short_line) return {};
    if (Failure f = choose(assumed)) return f;
  }
  if (!converter_) {
    *text += std::exchange(waiting_, {});
    return {};
  }
  Bytes rest = waiting_;
  const bool valid = converter_->append(&rest, text) && (!last || rest.empty());
  waiting_.erase(0, waiting_.size() - rest.size());
  if (last) converter_->finish(text);
  const Bytes converted = Bytes(*text).substr(from);
  const std::size_t misread = find_misread(converted);
  lines_ += static_cast<std::uint64_t>(std::ranges::count(converted.substr(0, misread), '\n'));
  if (misread != Bytes::npos) {
    return {Error::bad_message,
            fmt::format("line {} has a code that means '{}' in {}, but another character in MySQL's {}; export the "
                        "table in utf8mb4, or accept that with --encoding={}",
                        lines_ + 1, converted.substr(misread, code_point_bytes(converted.substr(misread))),
                        charset_.iconv_name, name_, charset_.iconv_name)};
  }
  if (valid) return {};
  return {Error::bad_message, fmt::format("line {} is not valid {} (see --encoding)", lines_ + 1, name_)};
}

}  // namespace ndb::loading
