#include "compat/rewriter.h"

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "compat/mariadb_tokens.h"

namespace ndb::compat {

namespace {

using TokenKind = MariaDbTokens::Kind;

// The tokens of one statement, and the words in it that have another spelling.
class DefinitionReader {
 public:
  explicit DefinitionReader(const std::vector<MariaDbTokens::Token>& tokens) : tokens_(tokens) {}

  struct Found {
    std::string_view reorganize, partition;  // empty: it is not that statement
    std::vector<std::string_view> engines;
  };
  Found read() {
    const bool alters = take({"ALTER"});
    if (!alters && !take({"CREATE"})) return {};
    while (take({"ONLINE", "IGNORE", "OR", "REPLACE", "TEMPORARY"})) {
    }
    if (!take({"TABLE"})) return {};
    while (take({"IF", "NOT", "EXISTS"})) {
    }
    if (!take_name() || (take({"."}) && !take_name())) return {};
    const std::size_t options = at_;
    if (alters && read_reorganisation()) return found_;
    found_ = {};
    at_ = options;
    read_engines();
    return found_;
  }

 private:
  using Words = std::initializer_list<std::string_view>;

  bool is(Words words, std::size_t place) const {
    return place < tokens_.size() &&
           std::ranges::any_of(words, [&](std::string_view w) { return same_name(tokens_[place].text, w); });
  }
  bool take(Words words) { return is(words, at_) && ++at_ != 0; }
  bool take_name() {
    const TokenKind kind = at_ < tokens_.size() ? tokens_[at_].kind : TokenKind::end;
    return (kind == TokenKind::word || kind == TokenKind::quoted) && ++at_ != 0;
  }

  // Beside another change, FORCE would not reorganise.
  bool read_reorganisation() {
    if (!take({"NOWAIT"}) && take({"WAIT"})) take_name();
    do {
      if (take({"ALGORITHM", "LOCK"})) {
        take({"="});
        if (!take_name()) return false;
      } else if (found_.reorganize.empty() && take({"REORGANIZE"}) && take({"PARTITION"})) {
        found_.reorganize = tokens_[at_ - 2].text;
        found_.partition = tokens_[at_ - 1].text;
      } else {
        return false;
      }
    } while (take({","}));
    return at_ == tokens_.size();
  }

  // Among the options of the table or of a partition. Elsewhere, `engine` and `ndb` may be columns.
  void read_engines() {
    std::vector<bool> has_options{true};  // by depth of parentheses
    for (; at_ < tokens_.size(); at_++) {
      if (is({"SELECT", "ORDER"}, at_) || (is({"VALUES"}, at_) && has_options.size() == 1)) return;
      if (is({"("}, at_)) has_options.push_back(is({"PARTITION", "SUBPARTITION"}, at_ + 1));
      if (is({")"}, at_) && has_options.size() > 1) has_options.pop_back();
      const bool is_column = is({"CHANGE", "COLUMN", "EXISTS", ".", "@"}, at_ - 1);
      if (!has_options.back() || !is({"ENGINE"}, at_) || is_column) continue;
      const std::size_t name = at_ + (is({"="}, at_ + 1) ? 2 : 1);
      if (is({"NDB"}, name)) found_.engines.push_back(tokens_[name].text);
    }
  }

  const std::vector<MariaDbTokens::Token>& tokens_;
  std::size_t at_ = 0;
  Found found_;
};

bool may_begin_definition(const MariaDbTokens::Token& token) {
  return same_name(token.text, "ALTER") || same_name(token.text, "CREATE");
}

}  // namespace

std::optional<std::string> rewrite_query(std::string_view query, const Lexis& lexis) {
  if (query.size() > kRewrittenBytesMax) return {};
  if (query.find(';') == query.npos && !may_begin_definition(MariaDbTokens(query, lexis).next())) return {};
  std::optional<std::string> rewritten;
  const auto replace = [&](std::string_view word, std::string_view by) {
    if (!rewritten) rewritten = query;
    rewritten->replace(static_cast<std::size_t>(word.data() - query.data()), word.size(), by);
  };
  MariaDbTokens reader(query, lexis);
  std::vector<MariaDbTokens::Token> statement;
  for (bool first = true;;) {
    const MariaDbTokens::Token token = reader.next();
    if (token.kind == TokenKind::doubt) return rewritten;
    const bool last = token.kind == TokenKind::end;
    if (!last && token.text != ";") {
      if (statement.empty() || may_begin_definition(statement.front())) statement.push_back(token);
      continue;
    }
    const DefinitionReader::Found found = DefinitionReader(statement).read();
    if (!found.reorganize.empty()) {
      replace(found.reorganize, "FORCE     ");
      replace(found.partition, "         ");
    }
    for (auto name = found.engines.rbegin(); first && last && name != found.engines.rend(); ++name)
      replace(*name, "NDBCLUSTER");
    if (last) return rewritten;
    statement.clear();
    first = false;
  }
}

}  // namespace ndb::compat
