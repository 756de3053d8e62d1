// std::chrono::parse would do the scanning, but the cross compiler lacks it (docs/decisions/0005-packages.md).
#include "view/times.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::view {

namespace {

namespace chrono = std::chrono;

// The text of a time, from left to right. A missing or wrong number spoils it.
class TimeText {
 public:
  explicit TimeText(std::string_view text) : rest_(text) {}
  bool is_done() const { return !is_spoilt_ && rest_.empty(); }
  void require(bool condition) { is_spoilt_ = is_spoilt_ || !condition; }

  bool take(std::string_view word) {
    if (!same_name(rest_.substr(0, word.size()), word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  bool take_blanks() {
    const std::size_t blanks = std::min(rest_.find_first_not_of(" \t"), rest_.size());
    rest_.remove_prefix(blanks);
    return blanks != 0;
  }
  std::size_t digits_ahead() const { return std::min(rest_.find_first_not_of("0123456789"), rest_.size()); }

  std::int64_t number(std::size_t digits_max, std::int64_t highest) {
    const std::size_t digits = std::min(digits_ahead(), digits_max);
    std::int64_t n = 0;
    require(parse_number(rest_.substr(0, digits), &n) && n <= highest);
    rest_.remove_prefix(digits);
    return is_spoilt_ ? 0 : n;
  }
  chrono::milliseconds fraction() {
    if (!take(".") && !take(",")) return {};
    const std::size_t digits = digits_ahead();
    std::string thousandths(rest_.substr(0, digits));
    thousandths.resize(3, '0');
    require(digits != 0);
    rest_.remove_prefix(digits);
    return chrono::milliseconds(std::stoi(thousandths));
  }

 private:
  std::string_view rest_;
  bool is_spoilt_ = false;
};

chrono::sys_days read_date(TimeText& text) {
  const chrono::year year(static_cast<int>(text.number(4, 9999)));
  text.require(text.take("-"));
  const chrono::month month(static_cast<unsigned>(text.number(2, 12)));
  text.require(text.take("-"));
  const chrono::day day(static_cast<unsigned>(text.number(2, 31)));
  const chrono::year_month_day date(year, month, day);
  text.require(date.ok());
  return date.ok() ? chrono::sys_days(date) : chrono::sys_days();
}

chrono::milliseconds read_time_of_day(TimeText& text) {
  chrono::milliseconds time = chrono::hours(text.number(2, 23));
  if (!text.take(":")) return time;
  time += chrono::minutes(text.number(2, 59));
  if (!text.take(":")) return time;
  time += chrono::seconds(text.number(2, 60));  // a leap second counts as the next one
  return time + text.fraction();
}

// How far the zone is ahead of UTC.
chrono::minutes read_zone(TimeText& text) {
  text.take_blanks();
  if (text.take("Z") || text.take("UTC") || text.take("GMT")) return {};
  const bool is_behind = text.take("-");
  if (!is_behind && !text.take("+")) return {};
  text.require(text.digits_ahead() == 2 || text.digits_ahead() == 4);
  chrono::minutes offset = chrono::hours(text.number(2, 23));
  if (text.take(":") || text.digits_ahead() != 0) {
    text.require(text.digits_ahead() == 2);
    offset += chrono::minutes(text.number(2, 59));
  }
  return is_behind ? -offset : offset;
}

Moment read_moment(TimeText& text) {
  constexpr std::size_t kDigitsOfSeconds = 10, kDigitsOfMilliseconds = 13;
  if (text.digits_ahead() == kDigitsOfMilliseconds)
    return Moment(chrono::milliseconds(text.number(kDigitsOfMilliseconds, INT64_MAX)));
  if (text.take("@") || text.digits_ahead() == kDigitsOfSeconds) {
    const Moment second(chrono::seconds(text.number(kDigitsOfSeconds, INT64_MAX)));
    return second + text.fraction();
  }
  const chrono::sys_days date = read_date(text);
  text.require(text.take("T") || text.take_blanks());
  const chrono::milliseconds time = read_time_of_day(text);
  return date + time - read_zone(text);
}

}  // namespace

std::optional<Moment> parse_time(std::string_view text) {
  constexpr chrono::sys_days kEnd(chrono::year(2106) / 1 / 1);
  if (text.size() > kTimeBytesMax) return {};
  TimeText reader(trim(text));
  const Moment moment = read_moment(reader);
  if (!reader.is_done() || moment <= Moment() || moment >= kEnd) return {};
  return moment;
}

}  // namespace ndb::view
