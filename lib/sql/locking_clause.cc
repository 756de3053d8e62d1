#include "sql/locking_clause.h"

#include <algorithm>

#include "sql/tokens.h"

namespace ndb::sql {

namespace {

using TokenSpan = std::span<const Token>;

bool is_keyword(const Token& t, std::initializer_list<std::string_view> any) {
  return std::ranges::any_of(any, [&](std::string_view word) { return same_name(t.text, word); });
}

// Whether the tokens begin with these words, which it then removes.
bool take_words(TokenSpan* rest, std::initializer_list<std::string_view> wanted) {
  const auto alike = [](std::string_view word, const Token& t) { return same_name(t.text, word); };
  if (rest->size() < wanted.size() || !std::ranges::equal(wanted, rest->first(wanted.size()), alike)) return false;
  *rest = rest->subspan(wanted.size());
  return true;
}

// Nothing: no clause begins here.
Result<std::optional<handler::Locking>> clause_at(TokenSpan rest) {
  handler::Locking locking;
  if (take_words(&rest, {"FOR", "UPDATE"})) {
    locking.lock = client::Lock::exclusive;
  } else if (take_words(&rest, {"FOR", "SHARE"}) || take_words(&rest, {"LOCK", "IN", "SHARE", "MODE"})) {
    locking.lock = client::Lock::shared;
  } else {
    return std::optional<handler::Locking>();
  }
  if (take_words(&rest, {"NOWAIT"})) {
    locking.wait = client::Wait::refuse;
  } else if (take_words(&rest, {"SKIP", "LOCKED"})) {
    locking.wait = client::Wait::skip;
  }
  take_words(&rest, {";"});
  if (rest.empty()) return std::optional(locking);
  return {Error::bad_definition, "a locking clause has to end the statement, and takes only NOWAIT or SKIP LOCKED"};
}

std::string text_between(TokenSpan all, std::size_t from, std::size_t to) {
  return from >= to ? std::string() : std::string(all[from].text.begin(), all[to - 1].text.end());
}

bool is_identifier(const Token& t) { return t.kind == Token::Kind::word || t.kind == Token::Kind::name; }

// Columns and stars, without aliases.
bool only_names_columns(TokenSpan list) {
  for (std::size_t i = 0; i < list.size(); i++) {
    const bool begins = i == 0 || is_keyword(list[i - 1], {",", "."});
    if (is_identifier(list[i]) || list[i].text == "*" ? !begins : !is_keyword(list[i], {",", "."})) return false;
  }
  return true;
}

// Where the clauses of a query begin, outside parentheses; the number of tokens for one that is missing.
struct ClausePlaces {
  std::size_t from, rest, order, limit, second_limit;
};

std::optional<ClausePlaces> places_of_clauses(TokenSpan all) {
  const std::size_t end = all.size();
  ClausePlaces at{end, end, end, end, end};
  int depth = 0;
  for (std::size_t i = 0; i < end; i++) {
    const Token& t = all[i];
    depth += t.text == "(" ? 1 : t.text == ")" ? -1 : 0;
    if (is_keyword(t, {"OVER"})) return {};
    if (depth != 0) continue;
    if (is_keyword(t, {"DISTINCT", "GROUP", "HAVING", "UNION", "EXCEPT", "INTERSECT"})) return {};
    if (is_keyword(t, {"FROM"})) at.from = std::min(at.from, i);
    if (is_keyword(t, {"WHERE", "ORDER", "LIMIT"})) at.rest = std::min(at.rest, i);
    if (is_keyword(t, {"ORDER"})) at.order = i;
    if (is_keyword(t, {"LIMIT"})) at.limit = i;
    if (is_keyword(t, {",", "OFFSET"}) && at.limit < i) at.second_limit = i;
  }
  const bool in_order = at.from < at.rest && (at.second_limit == end || at.limit < at.second_limit);
  return in_order ? std::optional(at) : std::nullopt;
}

// Of [schema .] table [[AS] alias]; null if there is more.
const Token* only_table(TokenSpan from) {
  if (from.size() > 2 && from[1].text == ".") from = from.subspan(2);
  const bool fits = from.size() == 1 || from.size() == 2 || (from.size() == 3 && is_keyword(from[1], {"AS"}));
  return fits && std::ranges::all_of(from, is_identifier) ? from.data() : nullptr;
}

}  // namespace

Result<std::optional<handler::Locking>> take_locking_clause(std::string* statement) {
  const auto first = words(*statement, 1);
  if (first.empty() || !is_keyword({Token::Kind::word, first[0]},
                                   {"SELECT", "WITH", "INSERT", "REPLACE", "UPDATE", "DELETE", "EXPLAIN"}))
    return std::optional<handler::Locking>();
  const std::string text = lowered(*statement);
  if (text.find("for") == std::string::npos && text.find("lock") == std::string::npos)
    return std::optional<handler::Locking>();
  const std::vector<Token> all = tokens(*statement);
  for (std::size_t i = 0; i < all.size(); i++) {
    auto clause =
        all[i].kind == Token::Kind::word ? clause_at(TokenSpan(all).subspan(i)) : std::optional<handler::Locking>();
    if (clause && !*clause) continue;
    if (clause) statement->resize(static_cast<std::size_t>(all[i].text.data() - statement->data()));
    return clause;
  }
  return std::optional<handler::Locking>();
}

Result<std::optional<handler::Locking>> locking_hint(std::string_view statement) {
  constexpr std::string_view kBegin = "/*+";
  if (statement.find(kBegin) == std::string_view::npos) return std::optional<handler::Locking>();
  std::vector<Token> all = tokens(statement);
  all.push_back({Token::Kind::sign, statement.substr(statement.size())});
  const char* behind = statement.data();
  for (const Token& t : all) {
    std::string_view gap(behind, t.text.data());  // white space and comments
    behind = t.text.data() + t.text.size();
    while (!(gap = gap.substr(std::min(gap.find_first_of("/-"), gap.size()))).empty()) {
      const std::string_view comment = gap.substr(0, gap[0] == '-' ? gap.find('\n') : gap.find("*/", 2));
      gap.remove_prefix(std::min(gap.size(), comment.size() + (gap[0] == '-' ? 0 : 2)));
      if (!comment.starts_with(kBegin)) continue;
      if (auto clause = clause_at(tokens(comment.substr(kBegin.size()))); !clause || *clause) return clause;
    }
  }
  return std::optional<handler::Locking>();
}

std::optional<PlainQuery> plain_query(std::string_view statement) {
  const std::vector<Token> owned = tokens(statement);
  TokenSpan all = owned;
  if (!all.empty() && all.back().text == ";") all = all.first(all.size() - 1);
  if (!take_words(&all, {"SELECT"})) return {};
  const auto at = places_of_clauses(all);
  const Token* table = at ? only_table(all.subspan(at->from + 1, at->rest - at->from - 1)) : nullptr;
  if (table == nullptr) return {};
  PlainQuery q;
  q.table = unquoted(std::string(table->text));
  bool ordinals = false, named_again = false;
  for (std::size_t i = 0; i < all.size(); i++) {
    const Token& t = all[i];
    const bool qualifies = i + 1 < all.size() && all[i + 1].text == ".";
    const bool in_table = is_keyword(t, {"IN"}) && i + 1 < all.size() && all[i + 1].text != "(";
    q.has_subquery = q.has_subquery || in_table || is_keyword(t, {"SELECT"});
    named_again = named_again ||
                  (q.has_subquery && &t != table && !qualifies && same_name(unquoted(std::string(t.text)), q.table));
    ordinals = ordinals || (i > at->order && i < at->limit && t.kind == Token::Kind::number);
  }
  if (named_again) return {};
  if (ordinals || !only_names_columns(all.first(at->from))) q.list = text_between(all, 0, at->from);
  q.from = text_between(all, at->from, at->rest);
  q.rest = text_between(all, at->rest, at->limit);
  q.limit = text_between(all, at->limit + 1, at->second_limit);
  if (at->second_limit == all.size()) return q;
  q.limit += ", " + text_between(all, at->second_limit + 1, all.size());
  q.limit_last = all[at->second_limit].text == ",";
  return q;
}

}  // namespace ndb::sql
