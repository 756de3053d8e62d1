#include "load/records.h"

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::loading {

std::string shown(Bytes value) {
  constexpr std::size_t kShownBytes = 60;
  std::string out;
  for (std::size_t at = 0; at < std::min(value.size(), kShownBytes);) {
    const std::size_t bytes = code_point_bytes(value.substr(at));
    if (bytes == 0 || static_cast<unsigned char>(value[at]) < 0x20 || value[at] == 0x7f)
      put_hex_digits(value.substr(at, 1), &out.append("\\x"));
    else
      out += value.substr(at, bytes);
    at += std::max<std::size_t>(bytes, 1);
  }
  return out;
}

bool RecordReader::make_room(Record* r) {
  if (r->fields.size() >= kFieldsMax) {
    problem_ = fmt::format("the record exceeds the limit of {} fields", kFieldsMax);
    return false;
  }
  r->fields.reserve(std::min(2 * r->fields.size() + 8, kFieldsMax));
  return true;
}

}  // namespace ndb::loading
