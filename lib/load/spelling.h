// Numbers, booleans, dates and times as other programs and countries write them, rewritten as store/text.h reads them.
// A value that could mean two things is never guessed: the result names the option that decides.
#pragma once
#include <optional>
#include <string>

#include "load/time_zone.h"
#include "meta/table.h"

namespace ndb::loading {

enum class DateOrder : std::uint8_t { unknown, dmy, mdy };

struct SpellingOptions {
  char decimal = 0;  // '.' or ','; 0: a point, but "1,234", and "1.000" for an integer, are ambiguous
  DateOrder order = DateOrder::unknown;
  std::optional<TimeZone> zone{};  // of the file's times without an offset, and of DATETIME columns
};

struct Spelling {
  enum class Kind : std::uint8_t {
    same,       // there is nothing to rewrite; the text may still be no value
    rewritten,  // `text` is the value; `assumption` may say what it was taken for
    ambiguous,  // `text` says why
  };
  Kind kind = Kind::same;
  std::string text{};
  const char* assumption = nullptr;
};

inline constexpr const char* kDecimalDoubt =
    "may have a decimal sign or a separator of thousands; give --decimal=point or --decimal=comma";

Spelling respell_number(const meta::Column& c, Bytes text, const SpellingOptions& o);
Spelling respell_time(const meta::Column& c, Bytes text, const SpellingOptions& o);

// What one value proves about its file.
char decimal_sign_of(Bytes number);  // 0: nothing
DateOrder date_order_of(Bytes date);

inline bool holds_time(meta::Type t) { return t >= meta::Type::date && t <= meta::Type::timestamp; }
inline bool holds_number(meta::Type t) {
  return t <= meta::Type::decimal || t == meta::Type::year || t == meta::Type::bit;
}
inline bool holds_text(meta::Type t) { return !holds_time(t) && !holds_number(t) && !meta::is_binary(t); }
inline Spelling respell(const meta::Column& c, Bytes text, const SpellingOptions& o) {
  return holds_number(c.type) ? respell_number(c, text, o) : holds_time(c.type) ? respell_time(c, text, o) : Spelling{};
}

}  // namespace ndb::loading
