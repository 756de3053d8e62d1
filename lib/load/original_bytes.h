// MySQL writes binary values and BITs as they are, between texts in the file's encoding. The whole file is converted to
// UTF-8 before its fields are known, so these values have to be converted back.
#pragma once
#include <map>

#include "load/text_decoder.h"

namespace ndb::loading {

class OriginalBytes {
 public:
  explicit OriginalBytes(const TextEncoding& encoding);
  // False: they cannot be told, because the text is not ASCII and the encoding has characters of several bytes.
  bool recover(Bytes converted, std::string* bytes) const;

 private:
  std::map<std::string, char, std::less<>> by_character_;
};

}  // namespace ndb::loading
