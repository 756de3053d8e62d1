#include "load/time_zone.h"

#include <cstdlib>
#include <stdexcept>

#include "base/times.h"

// libstdc++ asks this function where the system's zones are. Its own answer depends on how the compiler was built, and
// may lead to the copy inside the library, which gets no updates.
namespace __gnu_cxx {                  // NOLINT(bugprone-reserved-identifier)
const char* zoneinfo_dir_override() {  // NOLINT(misc-use-internal-linkage)
  const char* named = std::getenv("TZDIR");
  return named != nullptr ? named : "/usr/share/zoneinfo";
}
}  // namespace __gnu_cxx

namespace ndb::loading {

std::optional<TimeZone> TimeZone::select(const std::string& name) {
  TimeZone zone;
  if (const auto offset = parse_utc_offset(name)) {
    zone.offset_ = *offset;
    return zone;
  }
  try {
    zone.rules_ = std::chrono::locate_zone(name);
  } catch (const std::runtime_error&) {
    return {};
  }
  return zone;
}

std::int64_t TimeZone::to_local(std::int64_t utc) const {
  if (rules_ == nullptr) return utc + offset_;
  return utc + rules_->get_info(std::chrono::sys_seconds(std::chrono::seconds(utc))).offset.count();
}

std::optional<std::int64_t> TimeZone::to_utc(std::int64_t local) const {
  if (rules_ == nullptr) return local - offset_;
  const auto info = rules_->get_info(std::chrono::local_seconds(std::chrono::seconds(local)));
  if (info.result != std::chrono::local_info::unique) return {};
  return local - info.first.offset.count();
}

}  // namespace ndb::loading
