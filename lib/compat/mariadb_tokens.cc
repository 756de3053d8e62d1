#include "compat/mariadb_tokens.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::compat {

namespace {

constexpr std::size_t kNotClosed = std::string_view::npos;

bool is_beyond_ascii(char c) { return static_cast<unsigned char>(c) >= 0x80; }
bool is_blank_or_control(char c) { return static_cast<unsigned char>(c) <= ' ' || c == 0x7f; }
bool is_part_of_word(char c) {
  return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '$' || is_beyond_ascii(c);
}
bool begins_executed_comment(std::string_view s) { return s.starts_with("/*!") || s.starts_with("/*M!"); }
bool begins_line_comment(std::string_view s) {
  return s.starts_with('#') || (s.starts_with("--") && (s.size() == 2 || is_blank_or_control(s[2])));
}
bool is_quote(char c) { return c == '\'' || c == '"' || c == '`'; }

// With both quotes.
std::size_t quoted_length(std::string_view s, bool escapes) {
  for (std::size_t i = 1; i < s.size(); i++) {
    if (escapes && s[i] == '\\') {
      i++;
    } else if (s[i] == s[0] && (++i == s.size() || s[i] != s[0])) {
      return i;
    }
  }
  return kNotClosed;
}

}  // namespace

MariaDbTokens::Token MariaDbTokens::next() {
  const Token token = read();
  if (token.kind == Kind::doubt) rest_ = {};
  const bool may_set =
      token.kind == Kind::executed_comment || same_name(token.text, "SET") || same_name(token.text, "EXECUTE");
  sets_ = sets_ || (begins_statement_ && may_set);
  begins_statement_ = token.text == ";";
  settings_unsure_ = settings_unsure_ || (begins_statement_ && sets_);
  return token;
}

MariaDbTokens::Token MariaDbTokens::read() {
  if (!skip_blanks()) return {Kind::doubt, {}};
  if (rest_.empty()) return {};
  if (is_quote(rest_[0])) return take_quoted();
  if (begins_executed_comment(rest_)) return take_executed_comment();
  if (rest_[0] == '[' || rest_[0] == '\0') return {Kind::doubt, {}};  // sql_mode=MSSQL quotes names in brackets
  if (!is_part_of_word(rest_[0])) return take(Kind::sign, 1);
  const auto length = static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_part_of_word) - rest_.begin());
  return take(may_split_character(rest_.substr(0, length + 1)) ? Kind::doubt : Kind::word, length);
}

bool MariaDbTokens::skip_blanks() {
  while (!rest_.empty()) {
    if (rest_[0] == ' ' || (rest_[0] >= '\t' && rest_[0] <= '\r')) {
      rest_.remove_prefix(1);
    } else if (begins_line_comment(rest_)) {
      rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
    } else if (rest_.starts_with("/*") && !begins_executed_comment(rest_)) {
      const std::size_t end = rest_.find("*/", 2);
      if (end == kNotClosed) return false;
      rest_.remove_prefix(end + 2);
    } else {
      break;
    }
  }
  return true;
}

MariaDbTokens::Token MariaDbTokens::take(Kind kind, std::size_t bytes) {
  const Token token{kind, rest_.substr(0, bytes)};
  rest_.remove_prefix(token.text.size());
  return token;
}

MariaDbTokens::Token MariaDbTokens::take_quoted() {
  const bool is_name = rest_[0] == '`' || (rest_[0] == '"' && lexis_.ansi_quotes);
  const bool escapes = lexis_.backslash_escapes && !is_name;
  const std::size_t length = quoted_length(rest_, escapes);
  const bool depends = settings_unsure_ && rest_[0] != '`' && quoted_length(rest_, !escapes) != length;
  const bool unsure = length == kNotClosed || depends || may_split_character(rest_.substr(0, length));
  return take(unsure ? Kind::doubt : Kind::quoted, length);
}

// It ends at the first "*/" if the server passes over it. If it is executed, a literal or a comment may hide that end.
MariaDbTokens::Token MariaDbTokens::take_executed_comment() {
  const std::size_t end = rest_.find("*/", 3);
  if (end == kNotClosed) return {Kind::doubt, {}};
  const std::string_view text = rest_.substr(3, end - 3);
  if (text.find('\\') != text.npos || may_split_character(text)) return {Kind::doubt, {}};
  for (std::string_view left = text; !left.empty();) {
    const std::size_t length = is_quote(left[0]) ? quoted_length(left, false) : 1;
    if (length == kNotClosed || begins_line_comment(left) || left.starts_with("/*") || left[0] == ';')
      return {Kind::doubt, {}};
    left.remove_prefix(length);
  }
  return take(Kind::executed_comment, end + 2);
}

bool MariaDbTokens::may_split_character(std::string_view text) const {
  const auto pair = [](char first, char second) { return is_beyond_ascii(first) && (second == '\\' || second == '`'); };
  return (lexis_.ascii_in_characters || settings_unsure_) && std::ranges::adjacent_find(text, pair) != text.end();
}

}  // namespace ndb::compat
