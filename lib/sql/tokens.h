// Splits SQL text without a grammar: words outside of strings, quoted names and comments.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"

namespace ndb::sql {

// The first `most` words in upper case; "(" ";" and other signs are words of their own, a quoted name or a string is
// one word as it stands.
std::vector<std::string> words(std::string_view sql, std::size_t most = SIZE_MAX);
// The statement in pieces as SQLite's own tokenizer makes them, without comments.
struct Token {
  enum class Kind : std::uint8_t { word, name, string, number, blob, sign } kind;  // name: in quotes
  std::string_view text;                                                           // as it stands
};
std::vector<Token> tokens(std::string_view sql);
// The end of the statement that begins at `from`: behind its semicolon, or npos when it has none yet. A trigger's body
// counts as part of its statement.
std::size_t statement_end(const std::string& sql, std::size_t from = 0);
std::size_t statement_begin(std::string_view sql);  // behind white space and comments
// The constants of more than 15 digits that are no BIGINT, without their signs. SQLite rounds them to doubles.
std::vector<std::string> long_numbers(std::string_view sql);
bool fits_double(std::string_view number);             // it has at most 15 significant digits
bool is_double_of(std::string_view number, double d);  // but for the last bits, in which SQLite's parser may err
// The table that a statement writes to, and the columns that an INSERT names; in lower case and without quotes.
struct WriteHead {
  std::string schema, table;
  std::optional<std::set<std::string>> columns;  // nothing = all; DEFAULT VALUES names an empty list
  std::set<std::string> assigned{};              // by an UPDATE
  bool inserts = false;
  bool has_hexadecimal = false;  // a number such as 0x41, anywhere in the statement
  std::vector<std::string> long_numbers{};
};
WriteHead write_head(std::string_view sql);
std::string unquoted(const std::string& word);
// Only white space, comments and semicolons. A SET in a comment that MySQL executes counts as a statement.
bool blank(std::string_view sql);
// The statement without the comments that only MySQL knows. "# .." goes. "/*!40101 .. */" is opened in a SET and in
// the definitions of tables and databases, if MariaDB 10.11 would execute it.
std::string without_mysql_comments(std::string_view sql);

}  // namespace ndb::sql
