#include "load/time_zone.h"

#include <cstdlib>
#include <ctime>

#include "base/text.h"
#include "os/files.h"

namespace ndb::loading {

std::optional<std::int64_t> parse_utc_offset(Bytes text) {
  if (same_name(text, "Z") || same_name(text, "UTC") || same_name(text, "GMT")) return 0;
  if (!text.starts_with('+') && !text.starts_with('-')) return {};
  const int sign = text[0] == '-' ? -1 : 1;
  text.remove_prefix(1);
  std::int64_t seconds = 0;
  for (const int unit : {3600, 60, 1}) {
    std::int64_t n = 0;
    if (text.size() < 2 || text[0] == '-' || !parse_number(text.substr(0, 2), &n) || n > (unit == 3600 ? 18 : 59))
      break;
    seconds += n * unit;
    if (text.size() == 2) return sign * seconds;
    text.remove_prefix(text[2] == ':' ? 3 : 2);
  }
  return {};
}

std::optional<TimeZone> TimeZone::select(const std::string& name) {
  TimeZone zone;
  zone.offset_ = parse_utc_offset(name);
  if (zone.offset_) return zone;
  const char* folder = std::getenv("TZDIR");
  const std::string path = std::string(folder != nullptr ? folder : "/usr/share/zoneinfo") + "/" + name;
  const auto rules = os::read_file(path, std::size_t{1} << 20);
  if (!rules || !rules->starts_with("TZif")) return {};  // the C library would take UTC in silence
  ::setenv("TZ", (":" + path).c_str(), 1);
  ::tzset();
  return zone;
}

std::int64_t TimeZone::to_local(std::int64_t utc) const {
  if (offset_) return utc + *offset_;
  const std::time_t time = utc;
  std::tm parts{};
  ::localtime_r(&time, &parts);
  return utc + parts.tm_gmtoff;
}

// Tries the offsets of the day before and of the day after.
std::optional<std::int64_t> TimeZone::to_utc(std::int64_t local) const {
  constexpr std::int64_t kDay = 86'400;
  std::optional<std::int64_t> found;
  for (const std::int64_t near : {local - kDay, local + kDay}) {
    const std::int64_t utc = local - (to_local(near) - near);
    if (to_local(utc) != local) continue;
    if (found && *found != utc) return {};
    found = utc;
  }
  return found;
}

}  // namespace ndb::loading
