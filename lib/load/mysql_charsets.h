// MySQL's character sets, as encodings of iconv(3) and the characters in which they differ from those.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb::loading {

class Charset {
 public:
  enum class Width : std::uint8_t { one_byte, two_bytes, shift_jis, euc_jp };

  // A name that MySQL does not have is left to iconv. Where iconv has the name, too, and gives a code another letter,
  // MySQL's letter counts only if MySQL has written the text.
  Charset(const std::string& name, bool written_by_mysql);

  const std::string& iconv_name() const { return iconv_name_; }
  bool has_single_bytes() const { return width_ == Width::one_byte; }  // false if MySQL does not have it

  struct Exception {
    std::size_t at = 0, bytes = 0;
    char32_t character = 0;
  };
  // The first whole character that iconv would misread or refuse. REQUIRES: the text begins with a character.
  std::optional<Exception> find_exception(Bytes text) const;

 private:
  std::size_t bytes_of(unsigned char first) const;

  std::string iconv_name_;
  std::optional<Width> width_;
  std::map<std::uint32_t, char32_t> exceptions_;  // by the bytes, as a big-endian number
  std::array<bool, 256> begins_exception_{};
};

}  // namespace ndb::loading
