#include "sql/ddl/clauses.h"

#include <algorithm>
#include <span>

#include "base/utf8.h"
#include "meta/listed.h"
#include "schema/index_comment.h"
#include "schema/key_order.h"
#include "sql/ddl/column_type.h"
#include "sql/exact.h"
#include "sql/scratch.h"
#include "sql/ddl/table_options.h"

namespace ndb::sql {

namespace {

using Parts = std::vector<meta::OrderedIndex::Part>;

// Without types, and without its closing parenthesis.
std::string bare_table(const meta::Table& t) {
  std::string columns;
  for (const meta::Column& c : t.columns) columns += (columns.empty() ? "" : ", ") + quoted(c.name);
  return "CREATE TABLE t (" + columns;
}

Failure unsupported(const TokenReader& w) {
  return w.at_end() ? Failure{} : bad_definition("'" + w.rest() + "' is not supported by this cluster");
}

// "a", "a(10) DESC"
Result<meta::OrderedIndex::Part> read_part(const std::string& text, const meta::Table& t) {
  const Failure expression = bad_definition("an index takes columns, not expressions");
  TokenReader w(text);
  if (w.peek().kind > Token::Kind::string) return expression;
  const std::string name = unquoted(w.item());
  std::int64_t prefix = 0;
  if (w.is("(") && !parse_number(TokenReader(inside(w.item())).rest(), &prefix)) return expression;
  if (w.take("COLLATE") && !w.take("BINARY"))
    return bad_definition("COLLATE " + w.name() + " is not supported by this cluster");
  const bool descending = !w.take("ASC") && w.take("DESC");
  if (!w.at_end()) return expression;
  const int number = t.column(name);
  if (number < 0 || number == t.hidden_key()) return bad_definition("no such column: " + name);
  if (prefix < 0 || prefix > UINT16_MAX) return bad_definition("column '" + name + "' has no such prefix");
  const meta::Column& c = t.columns[static_cast<std::size_t>(number)];
  if (prefix == declared_length(c)) prefix = 0;
  return meta::OrderedIndex::Part{static_cast<std::uint16_t>(number), descending, static_cast<std::uint16_t>(prefix)};
}

Result<Parts> read_parts(const std::string& group, const meta::Table& t) {
  const std::string list = inside(group);
  if (list.empty()) return bad_definition("syntax error: a list of columns is missing");
  Parts parts;
  for (const std::string& text : TokenReader(list).list()) {
    const auto part = read_part(text, t);
    if (!part) return part.failure();
    parts.push_back(*part);
  }
  return parts;
}

Failure read_columns(const std::string& group, const meta::Table& t, std::vector<std::uint16_t>* columns) {
  const auto parts = read_parts(group, t);
  if (!parts) return parts.failure();
  columns->clear();
  for (const auto& part : *parts) {
    if (part.prefix != 0) return bad_definition("only an index takes a prefix of a column");
    columns->push_back(part.column);
  }
  return {};
}

// "orders_fk_2"
std::string free_name(const meta::Table& t, const char* kind) {
  std::size_t bytes = std::min<std::size_t>(t.name.size(), 100);
  while (!is_utf8(Bytes(t.name).substr(0, bytes))) bytes--;
  for (int n = 1;; n++) {
    const std::string name = fmt::format("{}_{}_{}", t.name.substr(0, bytes), kind, n);
    const auto named = [&](const auto& x) { return same_name(x.name, name); };
    if (std::ranges::none_of(t.foreign, named) && std::ranges::none_of(t.checks, named) &&
        std::ranges::none_of(t.ordered, named))
      return name;
  }
}

// An index without a name is called after its columns: "email", or "email_2" if a different index has that name.
// A repetition gets the same name, and is refused.
std::string free_index_name(const meta::Table& t, const meta::OrderedIndex& index, bool unique) {
  for (int n = 1;; n++) {
    const std::string name = n == 1 ? index.name : fmt::format("{}_{}", index.name, n);
    const auto other_ordered = [&](const meta::OrderedIndex& i) {
      return same_name(i.name, name) && (unique || i.parts != index.parts);
    };
    const auto other_unique = [&](const meta::UniqueIndex& u) { return same_name(u.name, name); };
    const bool reserved = unique && same_name("$" + name, meta::kSideSuffix);
    if (!reserved && std::ranges::none_of(t.ordered, other_ordered) && std::ranges::none_of(t.unique, other_unique))
      return name;
  }
}

bool is_arithmetic(const Token& t) { return t.kind == Token::Kind::sign && t.text.find_first_of("+-*/%") == 0; }

// Whether this token, perhaps in parentheses, stands next to an arithmetic operator.
bool is_operand(const std::vector<Token>& all, std::size_t at) {
  std::size_t first = at, last = at;
  for (; first > 0 && last + 1 < all.size() && all[first - 1].text == "(" && all[last + 1].text == ")";
       first--, last++) {
    if (first > 1 && all[first - 2].kind <= Token::Kind::name) return false;  // the argument of a function
  }
  return (first > 0 && is_arithmetic(all[first - 1])) || (last + 1 < all.size() && is_arithmetic(all[last + 1]));
}

Failure add_check(meta::Check check, meta::Table* t) {
  // An index takes only expressions that always give the same result.
  if (Failure f = Scratch().run(bare_table(*t) + "); CREATE INDEX i ON t (NOT (" + check.expression + "\n))"))
    return bad_definition("CHECK: " + f.text);
  bool decimal = false, calculates = false, after_value = false;
  const std::vector<Token> all = tokens(check.expression);
  for (std::size_t at = 0; at < all.size(); at++) {
    const Token& token = all[at];
    const int c = token.kind <= Token::Kind::name ? t->column(unquoted(std::string(token.text))) : -1;
    if (c >= 0 && std::ranges::count(check.columns, c) == 0) check.columns.push_back(static_cast<std::uint16_t>(c));
    decimal = decimal || (c >= 0 && t->columns[static_cast<std::size_t>(c)].type == meta::Type::decimal);
    if (c >= 0 && type_of(t->columns[static_cast<std::size_t>(c)]).kind >= Kind::time && is_operand(all, at))
      return bad_definition("a CHECK can compare dates and times; to calculate with them, write unixepoch(column)");
    calculates = calculates || (after_value && is_arithmetic(token));
    after_value = c >= 0 || token.kind == Token::Kind::number || token.text == ")";
  }
  if (decimal && calculates)
    return bad_definition("a CHECK can compare DECIMAL values, but would round them in a calculation");
  t->checks.push_back(std::move(check));
  return {};
}

// MySQL prints the strings of an expression as _utf8mb4'text'.
std::string without_introducers(const std::string& expression) {
  std::string out;
  const char* rest = expression.data();
  const std::vector<Token> all = tokens(expression);
  for (std::size_t i = 0; i + 1 < all.size(); i++) {
    const std::string_view word = all[i].text;
    if (!word.starts_with('_') || all[i + 1].kind != Token::Kind::string || !meta::charset_named(word.substr(1)))
      continue;
    out.append(rest, word.data());
    rest = word.data() + word.size();
  }
  return out.append(rest, expression.data() + expression.size());
}

Failure read_check(const std::string& name, TokenReader& w, DefinitionContext& context, meta::Table* t) {
  const std::string expression = without_introducers(inside(w.item()));
  if (w.take({"NOT", "ENFORCED"})) return context.warn("a CHECK that is NOT ENFORCED is left out"), unsupported(w);
  w.take("ENFORCED");
  const Failure f = add_check({name.empty() ? free_name(*t, "chk") : name, expression, {}}, t);
  return f ? f : unsupported(w);
}

Failure add_foreign_key(std::string name, TokenReader& w, const DefinitionContext& context, meta::Table* t) {
  meta::ForeignKey key;
  key.name = std::move(name);
  key.unchecked = !context.foreign_key_checks;
  if (Failure f = read_columns(w.item(), *t, &key.columns)) return f;
  if (!w.take("REFERENCES")) return bad_definition("write FOREIGN KEY (columns) REFERENCES table (columns)");
  key.parent = w.name();
  for (const std::string& c : w.is("(") ? TokenReader(inside(w.item())).list() : std::vector<std::string>())
    key.parent_columns.push_back(unquoted(c));
  w.take({"MATCH", "SIMPLE"});
  for (bool deletes; (deletes = w.take({"ON", "DELETE"})) || w.take({"ON", "UPDATE"});) {
    using enum meta::Action;
    const meta::Action action = w.take("CASCADE")         ? cascade
                                : w.take({"SET", "NULL"}) ? set_null
                                : w.take("RESTRICT")      ? restrict
                                                          : no_action;
    if (action == no_action && !w.take({"NO", "ACTION"}))
      return bad_definition("the actions of a foreign key are " + meta::listed(meta::kActions));
    (deletes ? key.on_delete : key.on_update) = action;
  }
  t->foreign.push_back(std::move(key));
  return unsupported(w);
}

enum class Structure : std::uint8_t { any, hash, btree };

struct IndexClause {
  meta::OrderedIndex index;  // perhaps without a name
  Structure structure = Structure::any;
  std::string comment{};
};

// What may stand before and behind the columns of an index.
Failure read_index_options(TokenReader& w, DefinitionContext& context, IndexClause* clause) {
  while (true) {
    const auto taken = take_algorithm_or_lock(w, context);
    if (!taken) return taken.failure();
    if (w.take("USING")) {
      if (!w.is("HASH") && !w.is("BTREE")) return bad_definition("an index is USING HASH or BTREE, not " + w.item());
      clause->structure = same_name(w.item(), "HASH") ? Structure::hash : Structure::btree;
    } else if (w.take("COMMENT")) {
      w.take("=");
      const std::string comment = unquoted(w.item());
      const Result<bool> global = schema::says_global(comment);
      if (!global) return global.failure();
      clause->index.global = *global;
      clause->comment = comment;
    } else if (w.is("KEY_BLOCK_SIZE")) {
      context.warn(w.item() + " of an index is not kept");
      w.take("=");
      w.item();
    } else if (w.take("INVISIBLE")) {
      context.warn("INVISIBLE has no effect: queries may use the index");
    } else if (!*taken && !w.take("VISIBLE")) {
      return {};
    }
  }
}

// "[name] [USING ..] (columns) [options]"
Result<IndexClause> read_index(std::string name, TokenReader& w, DefinitionContext& context, const meta::Table& t) {
  IndexClause clause;
  clause.index.name = w.is("(") || w.is("USING") ? std::move(name) : w.name();
  if (Failure f = read_index_options(w, context, &clause)) return f;
  auto parts = read_parts(w.item(), t);
  if (!parts) return parts.failure();
  clause.index.parts = std::move(*parts);
  if (Failure f = read_index_options(w, context, &clause)) return f;
  if (w.is("WHERE")) return bad_definition("an index of some rows only (WHERE) is not supported");
  return clause;
}

meta::UniqueIndex as_unique(const meta::OrderedIndex& index) {
  meta::UniqueIndex u{index.name, {}};
  for (const auto& part : index.parts) {
    u.columns.push_back(part.column);
    if (has_details(index)) u.prefixes.push_back(part.prefix);
  }
  return u;
}

// A key is a hash index. USING BTREE gives it an ordered index as well, as in NDB. So does NDB_INDEX=GLOBAL.
void add_order(IndexClause clause, const std::string& name, meta::Table* t) {
  const bool global = clause.index.global && clause.structure != Structure::hash;
  if (clause.structure != Structure::btree && !global) return;
  const auto same = std::ranges::find(t->ordered, clause.index.parts, &meta::OrderedIndex::parts);
  if (same != t->ordered.end()) return void(same->global |= global);
  clause.index.name = name;
  clause.index.name = free_index_name(*t, clause.index, false);
  t->ordered.push_back(std::move(clause.index));
}

void keep_comment(const std::string& index, const IndexClause& clause, DefinitionContext& context, meta::Table* t) {
  if (!schema::set_comment_of_index(index, clause.comment, t))
    context.warn("the COMMENT of index '" + index + "' is too long to be kept");
}

// A key is printed apart from its ordered index, which takes the option.
void keep_key_comment(const std::string& key, const IndexClause& clause, DefinitionContext& context, meta::Table* t) {
  keep_comment(key, clause, context, t);
  schema::set_comment_of_index(key, schema::comment_of_index(*t, key, false), t);
}

void append_index(IndexClause clause, bool unique, DefinitionContext& context, meta::Table* t) {
  meta::OrderedIndex& index = clause.index;
  const bool named = !index.name.empty();
  if (!named) index.name = meta::default_index_name(*t, index.parts);
  if (!named) index.name = free_index_name(*t, index, unique);
  if (!unique) {
    if (clause.structure == Structure::hash)
      context.warn("index '" + index.name + "' is an ordered one, because only unique indexes are hashed");
    if (!same_name(index.name, schema::kPrimaryKey)) keep_comment(index.name, clause, context, t);
    return t->ordered.push_back(std::move(index));
  }
  if (meta::UniqueIndex u = as_unique(index); named || !is_implied(*t, u, t->unique.size())) {
    keep_key_comment(index.name, clause, context, t);
    t->unique.push_back(std::move(u));
  }
  add_order(clause, schema::plain_order_name(index.name), t);
}

Failure add_primary_key(TokenReader& w, DefinitionContext& context, meta::Table* t) {
  if (const int hidden = t->hidden_key(); hidden >= 0) {
    t->primary_key.clear();
    std::erase_if(t->ordered, [&](const meta::OrderedIndex& i) { return i.parts.front().column == hidden; });
    if (Failure f = drop_column(static_cast<std::uint16_t>(hidden), t)) return f;
  }
  if (!t->primary_key.empty())
    return bad_definition("the table has a primary key; write DROP PRIMARY KEY, ADD PRIMARY KEY (columns)");
  auto clause = read_index("", w, context, *t);
  if (!clause) return clause.failure();
  for (const auto& part : clause->index.parts) t->columns[part.column].nullable = false;
  if (has_details(clause->index)) {
    context.warn("a primary key takes no prefix, so this one becomes the unique index 'PRIMARY'");
    clause->index.name = schema::kPrimaryKey;
    append_index(*clause, true, context, t);
  } else {
    t->primary_key = as_unique(clause->index).columns;
    keep_key_comment(std::string(schema::kPrimaryKey), *clause, context, t);
    add_order(*clause, std::string(schema::kPrimaryKey), t);
  }
  // SQLite needs no comma here.
  return !w.at_end() && is_constraint(w) && !is_primary_key(w.rest()) ? add_constraint(w.rest(), context, t)
                                                                      : unsupported(w);
}

// The name behind CONSTRAINT, which MySQL lets one leave out.
std::string take_constraint_name(TokenReader& w) {
  const bool named = w.take("CONSTRAINT") && !w.is("PRIMARY") && !w.is("UNIQUE") && !w.is("FOREIGN") && !w.is("CHECK");
  return named ? w.name() : "";
}

}  // namespace

Failure check_syntax(const std::string& statement) {
  if (statement.size() > kDefinitionBytesMax) return bad_definition("a definition takes at most 1 MiB");
  int depth = 0;
  for (const Token& token : tokens(statement)) {
    const char first = token.text.front();
    const bool open = token.kind == Token::Kind::string || (token.kind == Token::Kind::name && first != '[');
    if (open && std::ranges::count(token.text, first) % 2 != 0) return bad_definition("syntax error: a quote is open");
    depth += (token.text == "(") - (token.text == ")");
    if (depth < 0) break;
  }
  return depth == 0 ? Failure{} : bad_definition("syntax error: the parentheses do not match");
}

bool is_constraint(TokenReader w) {
  if (!w.take("KEY") && !w.take("FULLTEXT") && !w.take("SPATIAL"))
    return w.is("CONSTRAINT") || w.is("PRIMARY") || w.is("UNIQUE") || w.is("CHECK") || w.is("FOREIGN") || w.is("INDEX");
  if (w.is("KEY") || w.is("INDEX") || w.is("USING")) return true;
  if (!w.is("(")) w.item();  // "key VARCHAR(9)" is a column
  return w.is("USING") || inside(w.item()).find_first_not_of("0123456789, ") != std::string::npos;
}

bool is_primary_key(const std::string& clause) {
  TokenReader w(clause);
  take_constraint_name(w);
  return w.is("PRIMARY");
}

bool is_implied(const meta::Table& t, const meta::UniqueIndex& index, std::size_t earlier) {
  const auto same = [&](const meta::UniqueIndex& u) {
    return u.columns == index.columns && u.prefixes == index.prefixes;
  };
  return same({"", t.primary_key}) || std::ranges::any_of(std::span(t.unique).first(earlier), same);
}

Failure add_constraint(const std::string& clause, DefinitionContext& context, meta::Table* t) {
  constexpr std::size_t kMost = limits::kUniqueIndexesMax + limits::kOrderedIndexesMax + 2 * limits::kConstraintsMax;
  if (t->unique.size() + t->ordered.size() + t->foreign.size() + t->checks.size() > kMost)
    return bad_definition("the table has too many indexes and constraints");
  TokenReader w(clause);
  const std::string name = take_constraint_name(w);
  if (w.take("CHECK")) return read_check(name, w, context, t);
  if (w.take({"PRIMARY", "KEY"})) return add_primary_key(w, context, t);
  if (w.take({"FOREIGN", "KEY"})) {
    const std::string index = w.is("(") ? free_name(*t, "fk") : w.name();
    return add_foreign_key(name.empty() ? index : name, w, context, t);
  }
  for (const char* kind : {"FULLTEXT", "SPATIAL"}) {
    if (w.is(kind)) return bad_definition(fmt::format("{} indexes are not supported by this cluster", kind));
  }
  const bool unique = w.take("UNIQUE");
  if (!w.take("INDEX") && !w.take("KEY") && !unique) return bad_definition("'" + clause + "' is no constraint");
  const auto index = read_index(name, w, context, *t);
  if (!index) return index.failure();
  append_index(*index, unique, context, t);
  return unsupported(w);
}

Failure complete_keys(DefinitionContext& context, meta::Table* t) {
  if (t->primary_key.empty()) add_hidden_key(t);
  if (!context.partition_key) return {};
  t->distribution_key.clear();
  if (*context.partition_key != "" && TokenReader(*context.partition_key).peek(1).text == ")") return {};
  if (Failure f = read_columns(*context.partition_key, *t, &t->distribution_key)) return f;
  if (t->hidden_key() < 0) return {};
  t->distribution_key.clear();
  context.warn("PARTITION BY KEY has no effect on a table without a primary key");
  return {};
}

Failure review_checks(const meta::Table& t, std::uint16_t column) {
  for (const meta::Check& check : t.checks) {
    meta::Table unused = t;
    if (Failure f = std::ranges::count(check.columns, column) != 0 ? add_check(check, &unused) : Failure{}) return f;
  }
  return {};
}

Failure drop_column(std::uint16_t column, meta::Table* t) {
  std::string user;
  const auto renumber = [&](std::uint16_t& c, const std::string& what) {
    if (c == column) user = what;
    if (c > column) c--;
  };
  const auto renumber_all = [&](std::vector<std::uint16_t>& columns, const std::string& what) {
    for (std::uint16_t& c : columns) renumber(c, what);
  };
  // If the key that such an index has served is still there, that key refuses the change.
  std::erase_if(t->ordered, [&](const meta::OrderedIndex& i) {
    return schema::is_internal(i) && std::ranges::count(i.parts, column, &meta::OrderedIndex::Part::column) != 0;
  });
  for (auto& i : t->ordered) {
    for (auto& part : i.parts) renumber(part.column, "index '" + i.name + "'");
  }
  for (auto& u : t->unique) renumber_all(u.columns, "index '" + u.name + "'");
  for (auto& i : t->fulltext) renumber_all(i.columns, "index '" + i.name + "'");
  for (auto& k : t->foreign) renumber_all(k.columns, "foreign key '" + k.name + "'");
  for (auto& k : t->checks) renumber_all(k.columns, "check '" + k.name + "'");
  for (auto* key : {&t->primary_key, &t->distribution_key}) renumber_all(*key, "the primary key");
  if (!user.empty())
    return bad_definition(fmt::format("{} uses column '{}'; drop it first", user, t->columns[column].name));
  t->columns.erase(t->columns.begin() + column);
  return {};
}

}  // namespace ndb::sql
