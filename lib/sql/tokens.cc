#include "sql/tokens.h"

#include "sql/sqlite.h"

namespace ndb::sql {

namespace {

bool is_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80;
}

// Within a line, "#name" is a parameter for SQLite.
bool begins_hash_comment(std::string_view s, std::size_t at) {
  return s[at] == '#' && (at == 0 || s[at - 1] == '\n' || at + 1 == s.size() || !is_word(s[at + 1]));
}

// Skips a comment or white space at `at`; false: there is none.
bool skip_nothing(std::string_view s, std::size_t* at) {
  if (s[*at] == ' ' || s[*at] == '\t' || s[*at] == '\n' || s[*at] == '\r' || s[*at] == '\f') {
    ++*at;
    return true;
  }
  if (s.substr(*at, 2) == "--" || begins_hash_comment(s, *at)) {
    const std::size_t end = s.find('\n', *at);
    *at = end == std::string_view::npos ? s.size() : end + 1;
    return true;
  }
  if (s.substr(*at, 2) == "/*") {
    const std::size_t end = s.find("*/", *at + 2);
    *at = end == std::string_view::npos ? s.size() : end + 2;
    return true;
  }
  return false;
}

// Behind the quoted thing that begins at `at`.
std::size_t quoted_end(std::string_view s, std::size_t at) {
  const char close = s[at] == '[' ? ']' : s[at];
  for (std::size_t i = at + 1; i < s.size(); i++) {
    if (s[i] != close) continue;
    if (close != ']' && i + 1 < s.size() && s[i + 1] == close) {
      i++;
      continue;
    }
    return i + 1;
  }
  return s.size();
}

// Behind the number that begins at `at`: 12, 1.5e-3, .5, 0xff.
std::size_t number_end(std::string_view s, std::size_t at) {
  auto digits = [&] {
    while (at < s.size() && s[at] >= '0' && s[at] <= '9') at++;
  };
  if (s[at] == '0' && at + 1 < s.size() && (s[at + 1] | 32) == 'x') {
    while (at < s.size() && is_word(s[at])) at++;
    return at;
  }
  digits();
  if (at < s.size() && s[at] == '.') {
    at++;
    digits();
  }
  const std::size_t mantissa = at;
  if (at >= s.size() || (s[at] | 32) != 'e') return at;
  at++;
  if (at < s.size() && (s[at] == '+' || s[at] == '-')) at++;
  const std::size_t exponent = at;
  digits();
  return at > exponent ? at : mantissa;
}

std::size_t sign_end(std::string_view s, std::size_t at) {
  for (std::string_view sign : {"->>", "||", "<=", ">=", "<>", "!=", "==", "<<", ">>", "->"}) {
    if (s.substr(at, sign.size()) == sign) return at + sign.size();
  }
  return at + 1;
}

// What MariaDB executes of this comment. It passes over those for MySQL 5.7 and later.
std::optional<std::string_view> executed_part(std::string_view comment) {
  constexpr std::int64_t kFirstSkipped = 50700, kFirstOfMariaDb = 100000, kLastOfMariaDb = 101199;
  const std::size_t mark = comment.starts_with("/*!") ? 3 : comment.starts_with("/*M!") ? 4 : 0;
  if (mark == 0 || !comment.substr(mark).ends_with("*/")) return {};
  const std::size_t text = comment.find_first_not_of("0123456789", mark);
  std::int64_t version = 0;
  if (text > mark && !parse_number(comment.substr(mark, text - mark), &version)) return {};
  if (version > kLastOfMariaDb || (mark == 3 && version >= kFirstSkipped && version < kFirstOfMariaDb)) return {};
  return comment.substr(text, comment.size() - 2 - text);
}

std::string rewrite_comments(std::string_view s, bool opens) {
  std::string out;
  for (std::size_t at = 0; at < s.size();) {
    const std::size_t begin = at;
    const bool quote = s[at] == '\'' || s[at] == '"' || s[at] == '`' || s[at] == '[';
    const bool nothing = !quote && skip_nothing(s, &at);
    if (!nothing) at = quote ? quoted_end(s, at) : at + 1;
    const std::string_view piece = s.substr(begin, at - begin);
    if (const auto executed = opens && nothing ? executed_part(piece) : std::nullopt)
      out.append(" ").append(*executed).append(" ");
    else
      out += nothing && piece[0] == '#' ? "\n" : piece;
  }
  return out;
}

bool has_mysql_comments(std::string_view s) {
  return s.find('#') != s.npos || s.find("/*!") != s.npos || s.find("/*M!") != s.npos;
}

// `at`: behind the table's name.
std::set<std::string> assigned_columns(const std::vector<std::string>& w, std::size_t at) {
  std::set<std::string> names;
  while (at < w.size() && w[at] != "SET") at++;
  bool target = true;
  for (int depth = 0; ++at < w.size();) {
    depth += (w[at] == "(") - (w[at] == ")");
    const bool from = w[at] == "FROM" && w[at - 1] != "DISTINCT";
    if (depth == 0 && (from || w[at] == "WHERE" || w[at] == "RETURNING")) break;
    if (depth == 0 && (w[at] == "," || w[at] == "="))
      target = w[at] == ",";
    else if (target)
      names.insert(lowered(unquoted(w[at])));
  }
  return names;
}

}  // namespace

std::vector<Token> tokens(std::string_view s) {
  std::vector<Token> all;
  for (std::size_t at = 0; at < s.size();) {
    if (skip_nothing(s, &at)) continue;
    const char c = s[at], next = at + 1 < s.size() ? s[at + 1] : ' ';
    std::size_t end = at;
    Token::Kind kind = Token::Kind::word;
    if (c == '\'' || c == '"' || c == '`' || c == '[') {
      end = quoted_end(s, at);
      kind = c == '\'' ? Token::Kind::string : Token::Kind::name;
    } else if ((c | 32) == 'x' && next == '\'') {
      end = quoted_end(s, at + 1);
      kind = Token::Kind::blob;
    } else if ((c >= '0' && c <= '9') || (c == '.' && next >= '0' && next <= '9')) {
      end = number_end(s, at);
      kind = Token::Kind::number;
    } else if (is_word(c) || c == '$') {
      while (end < s.size() && (is_word(s[end]) || s[end] == '$')) end++;
    } else {
      end = sign_end(s, at);
      kind = Token::Kind::sign;
    }
    all.push_back({kind, s.substr(at, end - at)});
    at = end;
  }
  return all;
}

std::vector<std::string> words(std::string_view s, std::size_t most) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at < s.size() && all.size() < most;) {
    if (skip_nothing(s, &at)) continue;
    std::size_t end = at + 1;
    if (s[at] == '\'' || s[at] == '"' || s[at] == '`' || s[at] == '[') {
      end = quoted_end(s, at);
      all.emplace_back(s.substr(at, end - at));
    } else {
      if (is_word(s[at])) {
        while (end < s.size() && (is_word(s[end]) || s[end] == '$')) end++;
      }
      std::string w(s.substr(at, end - at));
      for (char& c : w) {
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 32);
      }
      all.push_back(std::move(w));
    }
    at = end;
  }
  return all;
}

std::size_t statement_end(const std::string& sql, std::size_t from) {
  for (std::size_t at = from; at < sql.size();) {
    if (skip_nothing(sql, &at)) continue;
    const char c = sql[at];
    if (c == '\'' || c == '"' || c == '`' || c == '[') {
      at = quoted_end(sql, at);
    } else if (c == ';') {
      at++;
      if (sqlite3_complete(without_mysql_comments(std::string_view(sql).substr(from, at - from)).c_str()) != 0)
        return at;
    } else {
      at++;
    }
  }
  return std::string::npos;
}

std::size_t statement_begin(std::string_view sql) {
  std::size_t at = 0;
  while (at < sql.size() && skip_nothing(sql, &at)) {
  }
  return at;
}

std::string unquoted(const std::string& w) {
  if (w.size() < 2 || (w[0] != '"' && w[0] != '`' && w[0] != '[' && w[0] != '\'')) return w;
  std::string out;
  for (std::size_t i = 1; i + 1 < w.size(); i++) {
    out += w[i];
    if (w[0] != '[' && w[i] == w[0]) i++;  // doubled
  }
  return out;
}

bool fits_double(std::string_view number) {
  std::string digits(number.substr(0, number.find_first_of("eE")));
  std::erase_if(digits, [](char c) { return c == '-' || c == '.'; });
  const std::size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) return true;
  return digits.find_last_not_of('0') - first < std::numeric_limits<double>::digits10;
}

bool is_double_of(std::string_view number, double d) {
  constexpr double kTolerance = 1e-15;
  double nearest = 0;
  std::from_chars(number.data(), number.data() + number.size(), nearest);
  return std::fabs(nearest - d) <= kTolerance * nearest;
}

std::vector<std::string> long_numbers(std::string_view sql) {
  constexpr std::string_view kLowestBigint = "9223372036854775808";
  std::vector<std::string> found;
  std::string_view previous;
  for (const Token& t : tokens(sql)) {
    const bool is_negative = std::exchange(previous, t.text) == "-";
    if (t.kind != Token::Kind::number || t.text.size() <= std::numeric_limits<double>::digits10) continue;
    if (t.text.find_first_of("xX") != std::string_view::npos || (is_negative && t.text == kLowestBigint)) continue;
    std::int64_t whole = 0;
    if (!parse_number(t.text, &whole) && !fits_double(t.text)) found.emplace_back(t.text);
  }
  return found;
}

WriteHead write_head(std::string_view sql) {
  if (sql.starts_with("\xef\xbb\xbf")) sql.remove_prefix(3);
  auto w = words(sql);
  std::erase(w, ";");
  const auto names_table = [&](std::size_t i) {
    const bool parameter = i > 0 && (w[i - 1] == ":" || w[i - 1] == "@" || w[i - 1] == "$");
    return !parameter && (w[i] == "INTO" || w[i] == "UPDATE" || w[i] == "DELETE");
  };
  std::size_t at = 0;
  while (at < w.size() && !names_table(at)) at++;
  if (at + 2 >= w.size() || (at != 0 && w[0] != "INSERT" && w[0] != "REPLACE" && w[0] != "WITH")) return {};
  const bool updates = w[at] == "UPDATE";
  const bool inserts = w[at] == "INTO";
  at += w[at] == "DELETE" ? 1 : w[at + 1] == "OR" ? 2 : 0;  // DELETE FROM, UPDATE OR IGNORE
  if (at + 1 >= w.size()) return {};
  const bool qualified = at + 3 < w.size() && w[at + 2] == ".";
  WriteHead head;
  head.inserts = inserts;
  head.has_hexadecimal = std::ranges::any_of(w, [](const std::string& word) { return word.starts_with("0X"); });
  if (qualified) head.schema = lowered(unquoted(w[at + 1]));
  at += qualified ? 3 : 1;
  head.table = lowered(unquoted(w[at++]));
  if (updates) head.assigned = assigned_columns(w, at);
  if (at < w.size() && w[at] == "AS") at += 2;
  if (at >= w.size() || (w[at] != "(" && w[at] != "DEFAULT")) return head;
  head.columns.emplace();
  if (w[at] == "DEFAULT") return head;
  for (at++; at < w.size() && w[at] != ")"; at++) {
    if (w[at] != ",") head.columns->insert(lowered(unquoted(w[at])));
  }
  return head;
}

bool blank(std::string_view s) {
  for (std::size_t at = 0; at < s.size();) {
    if (s[at] == ';')
      at++;
    else if (!skip_nothing(s, &at))
      return false;
  }
  return !has_mysql_comments(s) || words(rewrite_comments(s, true), 1) != std::vector<std::string>{"SET"};
}

std::string without_mysql_comments(std::string_view s) {
  if (!has_mysql_comments(s)) return std::string(s);
  const std::string opened = rewrite_comments(s, true);
  const auto w = words(opened, 2);
  const bool defines = w.size() == 2 && (w[0] == "CREATE" || w[0] == "ALTER" || w[0] == "DROP") &&
                       (w[1] == "TABLE" || w[1] == "DATABASE" || w[1] == "SCHEMA");
  return defines || (!w.empty() && w[0] == "SET") ? opened : rewrite_comments(s, false);
}

}  // namespace ndb::sql
