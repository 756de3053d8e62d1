#include "view/times.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>

#include "base/text.h"
#include "base/times.h"

namespace ndb::view {

namespace {

namespace chrono = std::chrono;

constexpr chrono::sys_seconds kEndOfTimes = chrono::sys_days(chrono::year(2106) / 1 / 1);

template <class T>
bool parse_whole(std::string_view text, const char* format, T* value) {
  std::istringstream in{std::string(text)};
  return in >> chrono::parse(format, *value) && in.peek() == EOF;
}

std::optional<Moment> parse_since_1970(std::string_view text, double per_second) {
  double number = 0;
  if (std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed).ptr != text.end()) return {};
  const chrono::duration<double> since(number / per_second);
  const bool in_range = number > 0 && since < kEndOfTimes.time_since_epoch();
  if (!in_range) return {};
  return Moment(chrono::floor<chrono::milliseconds>(chrono::round<chrono::microseconds>(since)));
}

// libstdc++ checks the ranges of minutes and seconds only for %M, and for %S without a fraction.
std::optional<chrono::milliseconds> parse_time_of_day(std::string_view text) {
  chrono::seconds whole{};
  const std::size_t point = text.find('.');
  if (point == text.npos) {
    const auto fits = [&](const char* format) { return parse_whole(text, format, &whole); };
    return std::ranges::any_of(std::array{"%H:%M:%S", "%H:%M", "%H"}, fits) ? std::optional(whole) : std::nullopt;
  }
  std::string fraction(text.substr(point + 1));
  if (fraction.empty() || fraction.find_first_not_of("0123456789") != text.npos) return {};
  if (!parse_whole(text.substr(0, point), "%H:%M:%S", &whole)) return {};
  fraction.resize(3, '0');
  return whole + chrono::milliseconds(std::stoi(fraction));
}

std::optional<Moment> parse_date_and_time(std::string_view text) {
  const std::size_t end_of_date = text.find_first_of("t \t");
  chrono::year_month_day date{};
  if (end_of_date == text.npos || !parse_whole(text.substr(0, end_of_date), "%F", &date)) return {};
  text.remove_prefix(end_of_date + 1);
  // The zone is cut off first, because %z would take any number for an offset, even without a sign.
  const std::size_t zone = std::min(text.find_first_of("+-zug"), text.size());
  const auto offset = zone == text.size() ? 0 : parse_utc_offset(text.substr(zone));
  const auto time = parse_time_of_day(trim(text.substr(0, zone)));
  if (!offset || !time) return {};
  return chrono::sys_days(date) + *time - chrono::seconds(*offset);
}

std::optional<Moment> parse_moment(std::string_view text) {
  constexpr std::size_t kDigitsOfSeconds = 10, kDigitsOfMilliseconds = 13;
  if (text.starts_with('@')) return parse_since_1970(text.substr(1), 1);
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  if (digits == kDigitsOfSeconds) return parse_since_1970(text, 1);
  if (digits == kDigitsOfMilliseconds) return parse_since_1970(text, 1000);
  return parse_date_and_time(text);
}

}  // namespace

std::optional<Moment> parse_time(std::string_view text) {
  if (text.size() > kTimeBytesMax) return {};
  std::string plain = lowered(std::string(trim(text)));
  std::ranges::replace(plain, ',', '.');
  const std::optional<Moment> moment = parse_moment(plain);
  return moment > Moment() && moment < kEndOfTimes ? moment : std::nullopt;
}

}  // namespace ndb::view
