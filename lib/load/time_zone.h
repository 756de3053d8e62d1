// A time zone: a fixed offset, or an entry of the system's time zone database.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb::loading {

// "Z", "UTC", "+01", "-0330", "+05:45": seconds east of Greenwich.
std::optional<std::int64_t> parse_utc_offset(Bytes text);

class TimeZone {
 public:
  // An offset, or a name such as Europe/Berlin. The C library knows one zone at a time, so a name becomes the zone of
  // the whole process. REQUIRES: no other thread runs yet.
  static std::optional<TimeZone> select(const std::string& name);
  // All times are seconds since 1970.
  std::int64_t to_local(std::int64_t utc) const;
  std::optional<std::int64_t> to_utc(std::int64_t local) const;  // nothing: the clocks skip or repeat that time

 private:
  std::optional<std::int64_t> offset_;
};

}  // namespace ndb::loading
