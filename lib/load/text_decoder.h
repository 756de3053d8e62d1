// Converts a text to UTF-8 piece by piece. A byte order mark selects the encoding, and is removed. Without a mark or a
// name, the text passes as it is.
#pragma once
#include <optional>
#include <string>

#include "base/converter.h"
#include "base/saved_text.h"
#include "load/assumptions.h"
#include "load/mysql_charsets.h"

namespace ndb::loading {

inline constexpr Bytes kBinaryEncoding = "binary";  // the bytes stay, whatever they are

struct TextEncoding {
  std::string name{};
  bool written_by_mysql = false;
};

class TextDecoder {
 public:
  static bool knows(const std::string& encoding);  // the names of iconv(1) and MySQL, and Excel's for the common ones
  // REQUIRES: the name is empty or known.
  explicit TextDecoder(const TextEncoding& encoding);

  // Converts the bytes of *text from `from` on, in place. It keeps an unfinished character for the next call.
  Failure decode(std::string* text, std::size_t from, bool last, Assumptions* assumed);
  bool uses_charset() const { return converter_ && !wide_; }
  bool wide() const { return wide_; }  // a mark has said that it is UTF-16 or UTF-32

 private:
  Failure choose(Assumptions* assumed);
  std::size_t find_misread(Bytes converted) const;

  std::string name_;
  Charset charset_;
  std::u32string misread_;
  std::optional<Converter> converter_;
  bool chosen_ = false, wide_ = false;
  std::string waiting_;
  std::uint64_t lines_ = 0;
};

}  // namespace ndb::loading
