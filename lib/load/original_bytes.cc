#include "load/original_bytes.h"

#include "base/utf8.h"

namespace ndb::loading {

OriginalBytes::OriginalBytes(const TextEncoding& encoding) {
  const int codes = charset_named(encoding.name).has_single_bytes ? 0x100 : 0x80;
  for (int code = 0; code < codes; code++) {
    std::string character(1, static_cast<char>(code));
    Assumptions unused;
    if (code >= 0x80 && TextDecoder(encoding).decode(&character, 0, true, &unused)) continue;
    if (!by_character_.emplace(character, static_cast<char>(code)).second) by_character_.erase(character);
  }
}

bool OriginalBytes::recover(Bytes converted, std::string* bytes) const {
  bytes->clear();
  while (!converted.empty()) {
    const auto found = by_character_.find(converted.substr(0, code_point_bytes(converted)));
    if (found == by_character_.end()) return false;
    *bytes += found->second;
    converted.remove_prefix(found->first.size());
  }
  return true;
}

}  // namespace ndb::loading
