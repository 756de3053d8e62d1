#include "compat/rewriter.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/text.h"
#include "compat/disk_clauses.h"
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
  };
  Found read() {
    if (!take({"ALTER"})) return {};
    while (take({"ONLINE", "IGNORE"})) {
    }
    if (!take({"TABLE"})) return {};
    while (take({"IF", "EXISTS"})) {
    }
    if (!take_name() || (take({"."}) && !take_name())) return {};
    return read_reorganisation() ? found_ : Found{};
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

  const std::vector<MariaDbTokens::Token>& tokens_;
  std::size_t at_ = 0;
  Found found_;
};

bool may_begin_definition(const MariaDbTokens::Token& token) {
  constexpr std::string_view kWords[] = {"ALTER", "CREATE", "DROP", "GRANT", "REVOKE", "SET"};
  return std::ranges::any_of(kWords, [&](std::string_view word) { return same_name(token.text, word); });
}

bool is_word(const Statement& tokens, std::size_t at, std::initializer_list<std::string_view> words) {
  return at < tokens.size() && std::ranges::any_of(words, [&](auto word) { return same_name(tokens[at].text, word); });
}

// The statements about tablespaces in a query that consists of one CREATE PROCEDURE with BEGIN and END.
std::vector<Statement> disk_statements_in_procedure(std::string_view query, const Lexis& lexis) {
  MariaDbTokens reader(query, lexis);
  Statement all{reader.next()};
  if (!is_word(all, 0, {"CREATE"})) return {};
  while (all.back().kind < TokenKind::end) all.push_back(reader.next());
  std::vector<Statement> found;
  bool is_procedure = false;
  for (std::size_t at = 1, depth = 0; at + 1 < all.size(); at++) {
    is_procedure = is_procedure || (depth == 0 && is_word(all, at, {"PROCEDURE"}));
    if (is_word(all, at, {"BEGIN", "CASE"}) && !is_word(all, at - 1, {"END"})) depth++;
    if (depth == 0 && all[at].text == ";") break;
    const bool closes = is_word(all, at, {"END"}) && !is_word(all, at + 1, {"IF", "LOOP", "WHILE", "REPEAT", "FOR"});
    if (closes && depth != 0 && --depth == 0 && is_procedure && all[at + 1].kind == TokenKind::end) return found;
    if (!is_word(all, at + 1, {"TABLESPACE", "LOGFILE"}) || !is_word(all, at - 1, {";", "BEGIN", "THEN", "ELSE", "DO"}))
      continue;
    const auto begin = all.begin() + static_cast<std::ptrdiff_t>(at);
    const Statement inner(begin, std::find_if(begin, all.end() - 1, [](const auto& t) { return t.text == ";"; }));
    if (changes_disk_objects(inner)) found.push_back(inner);
  }
  return {};
}

class QueryEditor {
 public:
  explicit QueryEditor(std::string_view query) : query_(query) {}

  // `alone`: the statement is the whole query, so its length may change.
  void edit(const Statement& statement, const Lexis& lexis, bool alone) {
    if (alone && changes_disk_objects(statement)) return edit_disk_statement(statement);
    if (is_word(statement, 0, {"GRANT", "REVOKE", "SET"})) return edit_names_of_mysql(statement);
    for (const MariaDbTokens::Token& word : keyless_partitioning(statement, lexis)) replace_padded(word.text, "");
    const DefinitionReader::Found found = DefinitionReader(statement).read();
    if (!found.reorganize.empty()) {
      replace_padded(found.reorganize, "FORCE");
      replace_padded(found.partition, "");
    }
    for (const auto& [word, value] : column_clauses(statement, lexis)) {
      const std::string_view both(word.begin(), value.end());
      if (!same_name(word, "STORAGE") || same_name(value, "DEFAULT")) {
        replace_padded(word, "");
        replace_padded(value, "");
      } else if (both.find_first_of("/#-") == both.npos) {  // no comment begins or ends between them
        replace_padded(both, "`STORAGE`=" + std::string(alone ? value : value.substr(0, 1)));
      }
    }
  }

  void edit_disk_statement(const Statement& statement) {
    const std::string_view text(statement.front().text.begin(), statement.back().text.end());
    std::string assignment = "SET ndb_disk_data = X'";
    put_hex_digits(text, &assignment);
    replace(text, assignment + "'");
  }

  std::optional<std::string> result() const {
    if (edits_.empty()) return {};
    std::string edited;
    const char* copied = query_.data();
    for (const auto& [begin, edit] : edits_) {
      edited.append(copied, begin).append(edit.second);
      copied = begin + edit.first;
    }
    return edited.append(copied, query_.data() + query_.size());
  }

 private:
  void edit_names_of_mysql(const Statement& s) {
    if (is_word(s, 0, {"SET"})) {
      if (is_word(s, 1, {"@"}) && is_word(s, 2, {"@"}) && is_word(s, 3, {"GLOBAL"}) && is_word(s, 5, {"GTID_PURGED"}))
        replace_padded({s[1].text.begin(), s[5].text.end()}, "@GTID_PURGED");
      return;
    }
    const auto on = std::ranges::find_if(s, [](const auto& token) { return same_name(token.text, "ON"); });
    for (auto word = s.begin(); on != s.end() && word != on; ++word) {
      if (same_name(word->text, "NDB_STORED_USER")) replace_padded(word->text, std::string(kSharedAccountMark));
    }
  }

  void replace(std::string_view text, std::string by) { edits_[text.data()] = {text.size(), std::move(by)}; }
  void replace_padded(std::string_view text, std::string by) {
    by.resize(std::max(by.size(), text.size()), ' ');
    replace(text, std::move(by));
  }

  std::string_view query_;
  std::map<const char*, std::pair<std::size_t, std::string>> edits_;  // place -> length, and the new text
};

}  // namespace

std::optional<std::string> rewrite_query(std::string_view query, const Lexis& lexis) {
  if (query.size() > kRewrittenBytesMax) return {};
  if (query.find(';') == query.npos && !may_begin_definition(MariaDbTokens(query, lexis).next())) return {};
  QueryEditor editor(query);
  for (const Statement& inner : disk_statements_in_procedure(query, lexis)) editor.edit_disk_statement(inner);
  if (auto procedure = editor.result()) return procedure;
  MariaDbTokens reader(query, lexis);
  Statement statement;
  for (bool first = true;;) {
    const MariaDbTokens::Token token = reader.next();
    if (token.kind == TokenKind::doubt) return editor.result();
    const bool last = token.kind == TokenKind::end;
    if (!last && token.text != ";") {
      if (statement.empty() || may_begin_definition(statement.front())) statement.push_back(token);
      continue;
    }
    editor.edit(statement, lexis, first && last);
    if (last) return editor.result();
    statement.clear();
    first = false;
  }
}

}  // namespace ndb::compat
