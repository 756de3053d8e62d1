#include "compat/disk_clauses.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::compat {

namespace {

using Word = MariaDbTokens::Token;

bool is_one_of(const Word& token, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view w) { return same_name(token.text, w); });
}

// MariaDB passes over the comments of MySQL 5.7 and later.
void append_opened(const Word& token, const Lexis& lexis, Statement* words) {
  if (token.kind != MariaDbTokens::Kind::executed_comment) return words->push_back(token);
  if (!token.text.starts_with("/*!")) return;
  std::string_view text = token.text.substr(3, token.text.size() - 5);
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  if (digits != 0 && (digits != 5 || text.substr(0, digits) >= "50700")) return;
  MariaDbTokens reader(text.substr(digits), lexis);
  for (Word w = reader.next(); w.kind < MariaDbTokens::Kind::end; w = reader.next()) words->push_back(w);
}

// Calls see(place, in_column) for the words behind the name of the table that are options of it, or of a column.
template <class See>
void each_option(const Statement& words, See see) {
  if (words.empty() || !is_one_of(words[0], {"CREATE", "ALTER"})) return;
  const bool alters = is_one_of(words[0], {"ALTER"});
  std::size_t at = 1;
  while (at < words.size() && is_one_of(words[at], {"ONLINE", "IGNORE", "OR", "REPLACE", "TEMPORARY"})) at++;
  if (at == words.size() || !is_one_of(words[at++], {"TABLE"})) return;
  while (at < words.size() && is_one_of(words[at], {"IF", "NOT", "EXISTS"})) at++;
  at += at + 1 < words.size() && words[at + 1].text == "." ? 3U : 1U;
  int depth = 0;
  bool in_clause = false;  // of ALTER TABLE, other than its options
  for (; at + 1 < words.size() && !is_one_of(words[at], {"SELECT"}); at++) {
    depth += (words[at].text == "(") - (words[at].text == ")");
    if (depth == 0 && words[at].text == ",") in_clause = false;
    if (depth == 0 && alters &&
        is_one_of(words[at], {"ADD", "MODIFY", "CHANGE", "ALTER", "DROP", "RENAME", "ORDER", "DISCARD", "IMPORT"}))
      in_clause = true;
    const bool is_name =
        is_one_of(words[at - 1], {"ADD", "MODIFY", "CHANGE", "COLUMN", "EXISTS", "REFERENCES", ".", "(", "@"}) ||
        (depth == 1 && words[at - 1].text == ",");
    if (depth <= 1 && !is_name) see(at, depth == 1 || in_clause);
  }
}

std::string without_quotes(const Word& name) {
  if (name.kind != MariaDbTokens::Kind::quoted) return std::string(name.text);
  std::string plain;
  for (std::size_t i = 1; i + 1 < name.text.size(); i += name.text[i] == name.text[0] ? 2U : 1U) plain += name.text[i];
  return plain;
}

}  // namespace

bool changes_disk_objects(const Statement& statement) {
  return statement.size() > 2 && is_one_of(statement[0], {"CREATE", "ALTER", "DROP"}) &&
         is_one_of(statement[1], {"TABLESPACE", "LOGFILE"});
}

std::vector<ColumnClause> column_clauses(const Statement& statement, const Lexis& lexis) {
  Statement words;
  for (const Word& token : statement) append_opened(token, lexis, &words);
  std::vector<ColumnClause> found;
  each_option(words, [&](std::size_t at, bool in_column) {
    const bool storage = is_one_of(words[at], {"STORAGE"}) && is_one_of(words[at + 1], {"DISK", "MEMORY", "DEFAULT"});
    const bool format =
        is_one_of(words[at], {"COLUMN_FORMAT"}) && is_one_of(words[at + 1], {"FIXED", "DYNAMIC", "DEFAULT"});
    if (in_column && (storage || format)) found.push_back({words[at].text, words[at + 1].text});
  });
  return found;
}

Statement keyless_partitioning(const Statement& statement, const Lexis& lexis) {
  Statement words, clause;
  for (const Word& token : statement) append_opened(token, lexis, &words);
  const auto is = [&](std::size_t at, std::initializer_list<std::string_view> texts) {
    return at < words.size() && is_one_of(words[at], texts);
  };
  bool has_key = false, is_ndb = false;
  each_option(words, [&](std::size_t at, bool) {
    is_ndb = is_ndb || (is(at, {"ENGINE"}) && is(at + (is(at + 1, {"="}) ? 2 : 1), {"NDB", "NDBCLUSTER"}));
    has_key = has_key || (is(at, {"KEY"}) && !is(at - 1, {"BY", "FOREIGN"}));
    const std::size_t end = at + (is(at + 5, {"PARTITIONS"}) ? 7 : 5);
    if (is(at, {"PARTITION"}) && is(at + 2, {"KEY"}) && is(at + 3, {"("}) && is(at + 4, {")"}) && end == words.size())
      clause.assign(words.begin() + static_cast<std::ptrdiff_t>(at), words.end());
  });
  has_key = has_key || std::ranges::any_of(words, [](const Word& w) { return is_one_of(w, {"UNIQUE", "SERIAL"}); });
  return is(0, {"CREATE"}) && is_ndb && !has_key ? clause : Statement();
}

std::optional<std::string> tablespace_in(std::string_view statement, const Lexis& lexis) {
  Statement words;
  MariaDbTokens reader(statement.substr(0, kRewrittenBytesMax), lexis);
  for (Word w = reader.next(); w.kind < MariaDbTokens::Kind::end && w.text != ";"; w = reader.next())
    append_opened(w, lexis, &words);
  std::optional<std::string> name;
  each_option(words, [&](std::size_t at, bool in_column) {
    if (!in_column && is_one_of(words[at], {"TABLESPACE"})) name = without_quotes(words[at + 1]);
  });
  return name;
}

}  // namespace ndb::compat
