// A time zone: a fixed offset, or an entry of the system's time zone database.
#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace ndb::loading {

class TimeZone {
 public:
  // An offset, or a name such as Europe/Berlin.
  static std::optional<TimeZone> select(const std::string& name);
  // All times are seconds since 1970.
  std::int64_t to_local(std::int64_t utc) const;
  std::optional<std::int64_t> to_utc(std::int64_t local) const;  // nothing: the clocks skip or repeat that time

 private:
  const std::chrono::time_zone* rules_ = nullptr;
  std::int64_t offset_ = 0;  // without rules
};

}  // namespace ndb::loading
