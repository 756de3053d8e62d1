#include "load/text_decoder.h"

#include <iconv.h>

#include <cerrno>

#include "base/text.h"

namespace ndb::loading {

namespace {

bool needs_no_converter(const std::string& name) {
  return std::ranges::any_of(
      std::initializer_list<Bytes>{"", kBinaryEncoding, "utf-8", "utf8", "utf8mb3", "utf8mb4", "utf-8-sig"},
      [&](Bytes known) { return same_name(name, known); });
}

void* open_converter(const Charset& charset) {
  const std::string& name = charset.iconv_name();
  if (name.find('/') != std::string::npos) return nullptr;  // //IGNORE would drop characters
  iconv_t converter = ::iconv_open("UTF-8", name.c_str());
  return reinterpret_cast<std::intptr_t>(converter) == -1 ? nullptr : converter;
}

}  // namespace

bool TextDecoder::knows(const std::string& encoding) {
  if (needs_no_converter(encoding)) return true;
  void* converter = open_converter(Charset(encoding, false));
  if (converter != nullptr) ::iconv_close(converter);
  return converter != nullptr;
}

TextDecoder::~TextDecoder() {
  if (converter_ != nullptr) ::iconv_close(converter_);
}

void TextDecoder::choose(Assumptions* assumed) {
  FoundEncoding found = find_encoding(waiting_);
  if (name_ == kBinaryEncoding || (found.mark_bytes == 0 && !name_.empty())) found = {};
  unicode_ = found.encoding;
  waiting_.erase(0, found.mark_bytes);
  if (found.mark_bytes == 0 && !needs_no_converter(name_)) {
    converter_ = open_converter(charset_);
  } else if (found.mark_bytes > 0 || wide()) {
    name_ = name_of(found.encoding);
    assumed->add(name_ + (found.mark_bytes > 0 ? " with a byte order mark" : ""));
  }
}

bool TextDecoder::convert(Bytes* in, std::string* out) {
  if (converter_ == nullptr) return append_as_utf8(*unicode_, in, out);
  while (const auto exception = charset_.find_exception(*in)) {
    Bytes before = in->substr(0, exception->at);
    if (!convert_with_iconv(&before, out) || !before.empty()) return false;
    if (exception->bytes > 1 && exception->character == static_cast<unsigned char>(escape_)) *out += escape_;
    append_code_point(exception->character, out);
    in->remove_prefix(exception->at + exception->bytes);
  }
  return convert_with_iconv(in, out);
}

bool TextDecoder::convert_with_iconv(Bytes* in, std::string* out) {
  while (!in->empty()) {
    char piece[16384];
    char* from = const_cast<char*>(in->data());
    char* to = piece;
    std::size_t left = in->size(), room = sizeof piece;
    const int error = ::iconv(converter_, &from, &left, &to, &room) == SIZE_MAX ? errno : 0;
    out->append(piece, to);
    in->remove_prefix(in->size() - left);
    if (error != 0 && error != E2BIG) return error == EINVAL;
  }
  return true;
}

Failure TextDecoder::decode(std::string* text, std::size_t from, bool last, Assumptions* assumed) {
  if (unicode_ == Encoding::utf8 && converter_ == nullptr) return {};
  waiting_.append(*text, from);
  text->resize(from);
  if (!unicode_) {
    const bool short_line = waiting_.size() > 1 && waiting_.ends_with('\n') &&
                            waiting_.find('\0') == std::string::npos &&
                            static_cast<unsigned char>(waiting_[0]) < 0x80;  // its writer may wait for the result
    if (waiting_.size() < kEncodingBytes && !last && !short_line) return {};
    choose(assumed);
  }
  Bytes rest = waiting_;
  const bool valid = convert(&rest, text) && (!last || rest.empty());
  waiting_.erase(0, waiting_.size() - rest.size());
  if (last && converter_ != nullptr) {  // some converters hold a letter back, in case an accent follows
    char piece[16];
    char* to = piece;
    std::size_t room = sizeof piece;
    ::iconv(converter_, nullptr, nullptr, &to, &room);
    text->append(piece, to);
  }
  lines_ += static_cast<std::uint64_t>(std::ranges::count(Bytes(*text).substr(from), '\n'));
  if (valid) return {};
  return {Error::bad_message, fmt::format("line {} is not valid {} (see --encoding)", lines_ + 1, name_)};
}

}  // namespace ndb::loading
