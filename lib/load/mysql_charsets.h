// MySQL's names for the encodings of iconv(3).
#pragma once
#include <string>
#include <string_view>

namespace ndb::loading {

struct Charset {
  std::string iconv_name;
  bool has_single_bytes = false;  // false if MySQL does not have it
  // What iconv makes of codes by which MySQL means other characters. The second list counts only if MySQL has written
  // the text; other programs mean what iconv reads.
  std::u32string_view misread{}, misread_from_mysql{};
};

Charset charset_named(const std::string& name);  // a name that MySQL does not have is left to iconv

}  // namespace ndb::loading
