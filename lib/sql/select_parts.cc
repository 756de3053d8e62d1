#include "sql/select_parts.h"

#include <array>

namespace ndb::sql {

namespace {

// An alias without AS is recognised only where it is beyond doubt; any other stays a part of the expression.
std::optional<SelectParts::Column> result_column(Phrase item) {
  const std::size_t last = item.size() - 1;
  if (item.is(last, "*")) return {};
  if (last > 0 && item.is(last - 1, "AS")) return SelectParts::Column{item.part(0, last - 1), item.name(last)};
  const bool may_be_alias = last > 0 && (item.is_name(last) || item[last].kind == Token::Kind::string) &&
                            !item.is_any(last, {"END", "NULL", "ISNULL", "NOTNULL"});
  const bool follows_operand = item.is(last - 1, ")") || item[last - 1].kind == Token::Kind::number ||
                               (last == 1 && item.is_name(0) && !item.is(0, "NOT")) || (last == 3 && item.is(1, "."));
  if (may_be_alias && follows_operand) return SelectParts::Column{item.part(0, last), item.name(last)};
  return SelectParts::Column{item, {}};
}

Phrase without_direction(Phrase term) {
  if (term.is(term.size() - 2, "NULLS")) term = term.part(0, term.size() - 2);
  return term.size() > 1 && term.is_any(term.size() - 1, {"ASC", "DESC"}) ? term.part(0, term.size() - 1) : term;
}

// [main.]table [[AS] alias]
bool read_source(Phrase source, SelectParts* parts) {
  parts->source = source;
  if (source.is(1, ".") && same_name(source.name(0), "main")) source = source.part(2);
  parts->table = source.name(0);
  parts->alias = source.name(source.size() - 1);
  const bool has_alias = (source.size() == 2 || (source.size() == 3 && source.is(1, "AS")));
  return source.is_name(0) && (source.size() == 1 || has_alias);
}

}  // namespace

std::optional<SelectParts> select_parts(Phrase tokens) {
  enum Clause : std::uint8_t { kSelect, kFrom, kWhere, kGroup, kHaving, kOrder, kLimit };
  constexpr std::array<std::string_view, 7> kKeywords{"SELECT", "FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT"};
  std::array<Phrase, kKeywords.size()> clauses;
  std::size_t clause = kSelect, begin = 0, i = 1;
  for (; i < tokens.size() && !tokens.is_any(i, {")", ";", "UNION", "INTERSECT", "EXCEPT", "RETURNING"});
       i = tokens.behind(i)) {
    const auto* next = std::ranges::find_if(kKeywords, [&](std::string_view word) { return tokens.is(i, word); });
    if (next == kKeywords.end() || tokens.is(i - 1, "DISTINCT")) continue;  // IS DISTINCT FROM
    clauses[clause] = tokens.part(begin, i);
    clause = static_cast<std::size_t>(next - kKeywords.begin());
    begin = i;
  }
  clauses[clause] = tokens.part(begin, i);
  while (--i > 0) {
    if (tokens.is_any(i, {"SELECT", "VALUES", "OVER", "WINDOW", "FILTER", "COLLATE"})) return {};
    if (tokens.is(i + 1, "(") && lowered(tokens.name(i)).starts_with("random")) return {};
  }
  SelectParts parts;
  if (!read_source(clauses[kFrom].part(1), &parts)) return {};
  for (const Phrase item : clauses[kSelect].part(tokens.is_any(1, {"DISTINCT", "ALL"}) ? 2 : 1).list()) {
    auto column = result_column(item);
    if (!column) return {};
    parts.columns.push_back(std::move(*column));
  }
  parts.where = clauses[kWhere];
  parts.groups = clauses[kGroup].part(2).list();
  parts.having = clauses[kHaving].part(1);
  parts.order = clauses[kOrder].part(2).list();
  std::ranges::transform(parts.order, parts.order.begin(), without_direction);
  parts.has_limit = !clauses[kLimit].empty();
  return parts;
}

}  // namespace ndb::sql
