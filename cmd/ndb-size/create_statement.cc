#include "create_statement.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::sizing {
namespace {

using Tokens = std::span<const std::string_view>;

std::size_t token_length(std::string_view sql) {
  if (const std::size_t quoted = connector::quoted_length(sql)) return quoted;
  const auto end = std::ranges::find_if_not(sql, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
  return std::max<std::size_t>(static_cast<std::size_t>(end - sql.begin()), 1);
}

// Words, single signs, and names and texts with their quotes.
std::vector<std::string_view> tokens_of(std::string_view sql) {
  std::vector<std::string_view> tokens;
  for (sql = trim(sql); !sql.empty(); sql = trim(sql.substr(tokens.back().size())))
    tokens.push_back(sql.substr(0, token_length(sql)));
  return tokens;
}

// Takes tokens off the front of a clause.
class ClauseReader {
 public:
  explicit ClauseReader(Tokens tokens) : rest_(tokens) {}

  bool at_end() const { return rest_.empty(); }
  void skip() { rest_ = rest_.subspan(1); }

  bool accept(std::string_view words) {
    const std::vector<std::string_view> wanted = tokens_of(words);
    if (!std::ranges::starts_with(rest_, wanted)) return false;
    rest_ = rest_.subspan(wanted.size());
    return true;
  }

  // Empty: none follows.
  std::string name() {
    if (at_end() || !rest_.front().starts_with('`')) return {};
    const std::string_view quoted = rest_.front();
    skip();
    return quoted.size() == 1 ? "" : connector::unquote_name(quoted);
  }

  std::vector<std::string> names() {
    std::vector<std::string> list;
    if (!accept("(")) return list;
    do {
      list.push_back(name());
    } while (accept(","));
    accept(")");
    return list;
  }

  meta::Action action() {
    for (std::size_t i = 0; i < std::size(meta::kActions); i++) {
      if (accept(meta::kActions[i])) return static_cast<meta::Action>(i);
    }
    return meta::Action::restrict;
  }

 private:
  Tokens rest_;
};

// It begins behind the words FOREIGN KEY.
SourceForeignKey read_foreign_key(std::string name, ClauseReader& reader) {
  SourceForeignKey foreign;
  foreign.key.name = std::move(name);
  foreign.columns = reader.names();
  reader.accept("REFERENCES");
  foreign.key.parent = reader.name();
  if (reader.accept(".")) foreign.parent_database = std::exchange(foreign.key.parent, reader.name());
  foreign.key.parent_columns = reader.names();
  if (reader.accept("ON DELETE")) foreign.key.on_delete = reader.action();
  if (reader.accept("ON UPDATE")) foreign.key.on_update = reader.action();
  return foreign;
}

}  // namespace

CreateStatement::CreateStatement(std::string_view text) {
  int depth = 0;
  for (const std::string_view token : tokens_of(text)) {
    if (depth == 0 && token == "PARTITION") break;
    if (token == "(") depth++;
    (depth == 0 ? options_ : body_).push_back(token);
    if (token == ")") depth--;
  }
}

bool CreateStatement::has_option(std::string_view words) const {
  return std::ranges::contains_subrange(options_, tokens_of(words));
}

bool CreateStatement::has_in_body(std::string_view words) const {
  return std::ranges::contains_subrange(body_, tokens_of(words));
}

// MariaDB repeats an engine's own option as the user has spelled it.
bool CreateStatement::is_encrypted() const {
  return std::ranges::contains_subrange(options_, tokens_of("`ENCRYPTED`=YES"), same_name) ||
         std::ranges::contains_subrange(options_, tokens_of("`ENCRYPTED`='YES'"), same_name);
}

std::vector<SourceForeignKey> CreateStatement::foreign_keys() const {
  std::vector<SourceForeignKey> keys;
  for (ClauseReader reader(body_); !reader.at_end();) {
    if (!reader.accept("CONSTRAINT")) {
      reader.skip();
      continue;
    }
    std::string name = reader.name();
    if (reader.accept("FOREIGN KEY")) keys.push_back(read_foreign_key(std::move(name), reader));
  }
  return keys;
}

std::vector<std::size_t> member_bytes(std::string_view full_type) {
  std::vector<std::size_t> lengths;
  for (const std::string_view token : tokens_of(full_type)) {
    if (!token.starts_with('\'')) continue;
    std::size_t& bytes = lengths.emplace_back();
    for (std::size_t at = 1; at + 1 < token.size(); at++, bytes++) {
      if (token[at] == '\\' || token[at] == '\'') at++;  // an escape of two characters
    }
  }
  return lengths;
}

}  // namespace ndb::sizing
