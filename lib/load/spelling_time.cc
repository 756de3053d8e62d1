#include "base/text.h"
#include "base/times.h"
#include "load/spelling.h"
#include "store/text.h"
#include "store/time_fraction.h"

namespace ndb::loading {

namespace {

struct DatePart {
  std::int64_t number = 0;
  std::size_t digits = 0;  // 0: the name of a month
};
using DateParts = std::array<DatePart, 3>;

std::optional<DatePart> take_date_part(Bytes* text) {
  static constexpr Bytes kMonths[] = {"january", "february", "march",     "april",   "may",      "june",
                                      "july",    "august",   "september", "october", "november", "december"};
  DatePart part;
  part.digits = std::min(text->find_first_not_of("0123456789"), text->size());
  const Bytes word = text->substr(0, part.digits > 0 ? part.digits : text->find_first_of(" ./-"));
  text->remove_prefix(word.size());
  if (part.digits > 0) return part.digits <= 4 && parse_number(word, &part.number) ? std::optional(part) : std::nullopt;
  for (const Bytes month : kMonths) {
    part.number++;
    if (same_name(word, month) || same_name(word, month.substr(0, 3))) return part;
  }
  return {};
}

std::optional<DateParts> take_date_parts(Bytes* text) {
  DateParts parts;
  for (std::size_t i = 0; i < parts.size(); i++) {
    const std::size_t signs = i == 0 ? 0 : text->find_first_not_of(" ,./-");
    if (i > 0 && (signs == 0 || signs > 2)) return {};
    text->remove_prefix(signs);
    const auto part = take_date_part(text);
    if (!part) return {};
    parts[i] = *part;
  }
  return parts;
}

DateOrder order_shown_by(const DateParts& p) {
  if (p[0].digits == 0 || p[1].digits == 0) return p[0].digits == 0 ? DateOrder::mdy : DateOrder::dmy;
  if ((p[0].number > 12) == (p[1].number > 12)) return DateOrder::unknown;
  return p[0].number > 12 ? DateOrder::dmy : DateOrder::mdy;
}

Spelling take_iso_date(Bytes* text, DateOrder order) {
  using Kind = Spelling::Kind;
  const auto parts = take_date_parts(text);
  if (!parts) return {};
  const auto& [a, b, c] = *parts;
  const auto iso = [](DatePart year, DatePart month, DatePart day, const char* assumption) {
    return Spelling{Kind::rewritten, fmt::format("{:04}-{:02}-{:02}", year.number, month.number, day.number),
                    assumption};
  };
  if (a.digits == 4 && c.digits > 0) return iso(a, b, c, nullptr);
  if (c.digits == 2) return {Kind::ambiguous, "has a year without its century; export years with four digits"};
  if (c.digits != 4 || a.digits + b.digits == 0) return {};
  const bool named = a.digits == 0 || b.digits == 0;
  if (named) order = order_shown_by(*parts);
  if (order == DateOrder::unknown && a.number != b.number)
    return {Kind::ambiguous,
            "does not tell the file's order of day and month; give --date-order=dmy or --date-order=mdy"};
  if (const DateOrder own = order_shown_by(*parts); own != DateOrder::unknown && own != order)
    return {Kind::ambiguous, "has its day and month in another order than the file is read with (--date-order)"};
  const char* assumption = named ? "English names of months" : nullptr;
  return order == DateOrder::mdy ? iso(c, a, b, assumption) : iso(c, b, a, assumption);
}

// The time of day at the front of the text, on a clock of 24 hours; empty: there is none.
std::string take_time_of_day(Bytes* text) {
  std::string clock(text->substr(0, text->find_first_not_of("0123456789:.,")));
  *text = trim(text->substr(clock.size()));
  std::ranges::replace(clock, ',', '.');
  if (text->starts_with("\u202f")) text->remove_prefix(3);
  const bool pm = same_name(text->substr(0, 2), "pm");
  const std::size_t colon = clock.find(':');
  std::int64_t hour = 0;
  if (!pm && !same_name(text->substr(0, 2), "am")) return clock;
  if (colon == std::string::npos || !parse_number(Bytes(clock).substr(0, colon), &hour) || hour < 1 || hour > 12)
    return {};
  *text = trim(text->substr(2));
  return std::to_string(hour % 12 + (pm ? 12 : 0)) + clock.substr(colon);
}

// A TIMESTAMP is stored as UTC, a DATETIME as the clocks of the zone show it.
Spelling in_column_zone(const meta::Column& c, Spelling time, std::optional<std::int64_t> offset,
                        const std::optional<TimeZone>& zone) {
  using Kind = Spelling::Kind;
  constexpr std::int64_t kMicroseconds = 1'000'000;
  const bool instant = c.type == meta::Type::timestamp;
  if (!offset && (!instant || !zone || time.text.starts_with("0000"))) return time;
  if (!instant && !zone)
    return {Kind::ambiguous, "has a time zone, and a DATETIME has none; give --time-zone, such as --time-zone=UTC"};
  store::Value v;
  std::string room, unused;
  if (time.text.substr(5, 2) == "00" || time.text.substr(8, 2) == "00" ||
      store::value_from_text(c, store::cut_fraction(c, time.text, &room), &v, &unused) != Error::ok)
    return {};
  const std::int64_t written = v.i / kMicroseconds - (v.i % kMicroseconds < 0 ? 1 : 0);
  const auto utc = offset ? written - *offset : zone->to_utc(written);
  if (!utc) return {Kind::ambiguous, "is skipped or repeated when the clocks of --time-zone change; add its offset"};
  v.i += ((instant ? *utc : zone->to_local(*utc)) - written) * kMicroseconds;
  time.text.clear();
  store::value_to_text(c, v, &time.text);
  if (offset && instant) time.assumption = "times with offsets, stored as UTC";
  return time;
}

}  // namespace

DateOrder date_order_of(Bytes date) {
  date = trim(date);
  const auto parts = take_date_parts(&date);
  const bool numeric = parts && (*parts)[0].digits > 0 && (*parts)[0].digits <= 2 && (*parts)[1].digits > 0;
  return numeric && (*parts)[2].digits == 4 ? order_shown_by(*parts) : DateOrder::unknown;
}

Spelling respell_time(const meta::Column& c, Bytes text, const SpellingOptions& o) {
  text = trim(text);
  if (c.type == meta::Type::time) {
    std::string clock = take_time_of_day(&text);
    return clock.empty() || !text.empty() ? Spelling{} : Spelling{Spelling::Kind::rewritten, std::move(clock)};
  }
  Spelling date = take_iso_date(&text, o.order);
  if (date.kind != Spelling::Kind::rewritten) return date;
  std::string clock;
  if (!text.empty()) {
    if (Bytes(" T,").find(text[0]) == Bytes::npos) return {};
    text = trim(text.substr(1));
    clock = take_time_of_day(&text);
    if (clock.find(':') == std::string::npos) return {};
  }
  const auto offset = parse_utc_offset(text);
  if (!text.empty() && !offset) return {};
  if (c.type != meta::Type::date) {
    if (!clock.empty()) date.text += " " + clock;
    return in_column_zone(c, std::move(date), offset, o.zone);
  }
  if (clock.find_first_not_of("0:.") != std::string::npos) return {};
  if (!clock.empty()) date.assumption = "dates written as midnight";
  return date;
}

}  // namespace ndb::loading
