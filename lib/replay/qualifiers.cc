#include "replay/qualifiers.h"

#include <algorithm>

#include "base/text.h"
#include "compat/mariadb_tokens.h"
#include "schema/mariadb_dialect.h"

namespace ndb::restore {
namespace {

using TokenKind = compat::MariaDbTokens::Kind;

std::string without_quotes(std::string_view quoted) {
  std::string name;
  for (std::size_t i = 1; i + 1 < quoted.size(); i++) {
    name += quoted[i];
    if (quoted[i] == quoted[0]) i++;
  }
  return name;
}

// `text` has a database's name before a dot, with or without quotes.
bool has_qualifier(std::string_view text, const Renaming& renaming) {
  std::string plain = lowered(fmt::format(" {}", text));
  std::erase_if(plain, [](char c) { return c == '`' || c == '"'; });
  for (const auto& [database, unused] : renaming.databases) {
    for (std::size_t at = 0; (at = plain.find(database + ".", at + 1)) != std::string::npos;) {
      if (std::isalnum(static_cast<unsigned char>(plain[at - 1])) == 0 && plain[at - 1] != '_') return true;
    }
  }
  return false;
}

class QualifiedSql {
 public:
  QualifiedSql(std::string_view sql, const Renaming& renaming) : sql_(sql), renaming_(renaming) {}

  // A stored program keeps one sql_mode whatever it sets, so each token is read without the ones before it.
  Failure split(const compat::Lexis& lexis) {
    for (std::string_view rest = sql_;;) {
      const auto [kind, text] = compat::MariaDbTokens(rest, lexis).next();
      if (kind == TokenKind::end) break;
      if (kind == TokenKind::doubt || kind == TokenKind::executed_comment)
        return {Error::bad_definition, "its SQL cannot be searched for the name of the database"};
      Token& token = tokens_.emplace_back(Token{text, {}});
      const bool is_quoted_name = text[0] == '`' || (text[0] == '"' && lexis.ansi_quotes);
      if (kind == TokenKind::word) token.name = lowered(std::string(text));
      if (is_quoted_name) token.name = lowered(without_quotes(text));
      rest = sql_.substr(offset_of(token) + text.size());
    }
    for (std::size_t i = 0; i < tokens_.size(); i++) {
      if (at(i + 1).text != ".") other_names_.insert(at(i).name);
    }
    return {};
  }

  Result<std::string> renamed() const {
    const bool is_dynamic = other_names_.contains("execute");
    std::string result;
    std::size_t copied = 0;
    for (std::size_t i = 0; i < tokens_.size(); i++) {
      const Token& token = at(i);
      if (is_dynamic && token.name.empty() && has_qualifier(token.text, renaming_))
        return {Error::bad_definition, "it executes a string that names the old database"};
      const Result<bool> renames = is_old_database(i);
      if (!renames) return renames.failure();
      if (!*renames) continue;
      result += sql_.substr(copied, offset_of(token) - copied);
      result += schema::quoted_name(renaming_.databases.at(token.name));
      copied = offset_of(token) + token.text.size();
    }
    return result.append(sql_.substr(copied));
  }

 private:
  struct Token {
    std::string_view text;
    std::string name;  // in lower case; empty: it is none
  };
  const Token& at(std::size_t i) const { return i < tokens_.size() ? tokens_[i] : nothing_; }
  std::size_t offset_of(const Token& token) const { return static_cast<std::size_t>(token.text.data() - sql_.data()); }

  Result<bool> is_old_database(std::size_t i) const {
    const std::string &first = at(i).name, &second = at(i + 2).name;
    if (!renaming_.databases.contains(first) || at(i + 1).text != "." || second.empty()) return false;
    if (at(i - 1).text == "." || at(i - 1).text == "@") return false;
    if (!other_names_.contains(first) || at(i + 3).text == "." || at(i + 3).text == "(") return true;
    const bool is_member = renaming_.members.contains({first, second});
    if (!renaming_.columns.contains(second)) return is_member || follows_keyword(i);
    if (!is_member) return false;
    if (follows_keyword(i)) return true;
    return {Error::bad_definition, fmt::format("'{}.{}' in its SQL may be a table or a column", first, second)};
  }

  // One that announces a table or an object.
  bool follows_keyword(std::size_t i) const {
    while (at(i - 1).text == "(") i--;
    if (same_name(at(i - 1).text, "update")) return !same_name(at(i - 2).text, "key");
    constexpr std::string_view kKeywords[] = {"from", "join",    "into",    "table",   "exists",
                                              "call", "trigger", "nextval", "lastval", "setval"};
    return std::ranges::any_of(kKeywords, [&](std::string_view word) { return same_name(at(i - 1).text, word); });
  }

  const std::string_view sql_;
  const Renaming& renaming_;
  const Token nothing_{};
  std::vector<Token> tokens_;
  std::set<std::string> other_names_{"new", "old"};  // that may be tables or aliases
};

}  // namespace

Result<std::string> rename_qualifiers(std::string_view sql, const Renaming& renaming, const compat::Lexis& lexis) {
  const std::string plain = lowered(std::string(sql));
  const auto occurs = [&](const auto& database) {
    return plain.find(database.first.substr(0, database.first.find_first_of("`\""))) != std::string::npos;
  };
  if (std::ranges::none_of(renaming.databases, occurs)) return std::string(sql);
  if (sql.size() > kRenamedSqlBytesMax) return {Error::bad_definition, "its SQL is longer than 64 MiB"};
  QualifiedSql qualified(sql, renaming);
  if (Failure failure = qualified.split(lexis)) return failure;
  return qualified.renamed();
}

}  // namespace ndb::restore
