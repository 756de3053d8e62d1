// Which texts a column with a character set takes. All of them are UTF-8 (meta/collation.h).
#pragma once
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "meta/table.h"

namespace ndb::store {

// A byte that begins no valid sequence counts as a character of its own: kStrayByte + its value.
inline constexpr char32_t kStrayByte = 0x110000;
// Takes the first character off a text that is not empty.
char32_t next_character(Bytes& text);

// latin1 is MySQL's: Windows-1252, with control characters in its five gaps.
bool has_character(meta::Charset charset, char32_t c);
bool includes(meta::Charset wide, meta::Charset narrow);  // every text of the second is one of the first
bool valid_text(meta::Charset charset, Bytes text);

// Turns a value of a column with a collation into its stored form: CHAR loses the blanks at its end. invalid_text;
// value_out_of_range: it has too many characters. REQUIRES: not a reference.
Error stored_text(const meta::Column& column, Bytes* text);
Failure invalid_text(const meta::Column& column);  // names the column and its character set

// What counts in a unique index on a prefix: so many characters, or bytes of a column without a collation.
Bytes prefix_of(const meta::Column& column, Bytes value, std::uint32_t length);

// Checks a text that comes in pieces, which may end within a character.
class TextCheck {
 public:
  explicit TextCheck(meta::Charset charset) : charset_(charset) {}
  void take(Bytes piece);
  bool valid() const { return valid_ && valid_text(charset_, last_); }

 private:
  meta::Charset charset_;
  bool valid_ = true;
  std::string last_;  // the last character so far
};

}  // namespace ndb::store
