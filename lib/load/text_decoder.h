// Converts a text to UTF-8 piece by piece. A byte order mark selects the encoding, and is removed. Without a mark or a
// name, zero bytes betray UTF-16 and UTF-32; any other text passes as it is.
#pragma once
#include <optional>
#include <string>

#include "base/saved_text.h"
#include "load/assumptions.h"
#include "load/mysql_charsets.h"

namespace ndb::loading {

inline constexpr Bytes kBinaryEncoding = "binary";  // the bytes stay, whatever they are

struct TextEncoding {
  std::string name{};
  bool written_by_mysql = false;
  char escape = 0;  // a character of several bytes that means this one is doubled, because it begins no escape
};

class TextDecoder {
 public:
  static bool knows(const std::string& encoding);  // the names of iconv(1) and MySQL, and Excel's for the common ones
  // REQUIRES: the name is empty or known.
  explicit TextDecoder(const TextEncoding& encoding)
      : name_(encoding.name), charset_(name_, encoding.written_by_mysql), escape_(encoding.escape) {}
  ~TextDecoder();
  TextDecoder(const TextDecoder&) = delete;
  TextDecoder& operator=(const TextDecoder&) = delete;

  // Converts the bytes of *text from `from` on, in place. It keeps an unfinished character for the next call.
  Failure decode(std::string* text, std::size_t from, bool last, Assumptions* assumed);
  bool uses_charset() const { return converter_ != nullptr; }
  bool wide() const { return unicode_.value_or(Encoding::utf8) != Encoding::utf8; }

 private:
  void choose(Assumptions* assumed);
  bool convert(Bytes* in, std::string* out);
  bool convert_with_iconv(Bytes* in, std::string* out);

  std::string name_;
  Charset charset_;
  char escape_;
  std::optional<Encoding> unicode_;  // as soon as the beginning has been seen
  void* converter_ = nullptr;        // iconv_t
  std::string waiting_;
  std::uint64_t lines_ = 0;
};

}  // namespace ndb::loading
