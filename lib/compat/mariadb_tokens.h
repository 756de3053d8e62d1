// Splits a query as MariaDB's lexer does, as far as the rewriter needs it: words, quoted pieces and single signs.
#pragma once
#include <cstdint>
#include <string_view>

#include "compat/rewriter.h"

namespace ndb::compat {

class MariaDbTokens {
 public:
  enum class Kind : std::uint8_t {
    word,
    quoted,
    executed_comment,
    sign,
    end,
    doubt,  // an open quote or comment, or bytes whose meaning depends on what is not known here
  };
  struct Token {
    Kind kind = Kind::end;
    std::string_view text;
  };

  MariaDbTokens(std::string_view query, const Lexis& lexis) : rest_(query), lexis_(lexis) {}

  Token next();  // passes over white space and other comments; nothing follows `end` or `doubt`

 private:
  Token read();
  bool skip_blanks();  // false: a comment is not closed
  Token take(Kind kind, std::size_t bytes);
  Token take_quoted();
  Token take_executed_comment();
  bool may_split_character(std::string_view text) const;

  std::string_view rest_;
  const Lexis lexis_;
  bool begins_statement_ = true;
  bool sets_ = false;             // a statement so far may set variables,
  bool settings_unsure_ = false;  // and has ended
};

}  // namespace ndb::compat
