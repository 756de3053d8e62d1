// Converts text to UTF-8, with iconv(3).
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb {

// Windows-1252, whose five unused bytes MySQL takes as the control characters of the same numbers.
inline constexpr char kMysqlLatin1[] = "latin1";

class Converter {
 public:
  static std::optional<Converter> open(const std::string& encoding);  // nothing: iconv does not know it

  // Appends the whole characters at the front of *text, and removes them from it. False: what remains begins with a
  // code that is no character.
  bool append(Bytes* text, std::string* out);
  void finish(std::string* out);  // some encodings hold a letter back, in case an accent follows

 private:
  std::unique_ptr<void, int (*)(void*)> iconv_{nullptr, nullptr};
  bool is_mysql_latin1_ = false;
};

}  // namespace ndb
