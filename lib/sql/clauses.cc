#include "sql/clauses.h"

#include <algorithm>

#include "base/utf8.h"
#include "meta/listed.h"
#include "sql/definition.h"
#include "sql/exact.h"
#include "sql/scratch.h"

namespace ndb::sql {

namespace {

Failure wrong(std::string why) { return {Error::bad_definition, std::move(why)}; }

bool is_group(const std::string& item) { return item.starts_with('(') && item.ends_with(')'); }
std::string inside(const std::string& group) { return is_group(group) ? group.substr(1, group.size() - 2) : ""; }

// Without types, and without its closing parenthesis.
std::string bare_table(const meta::Table& t) {
  std::string columns;
  for (const meta::Column& c : t.columns) columns += (columns.empty() ? "" : ", ") + quoted(c.name);
  return "CREATE TABLE t (" + columns;
}

Failure read_columns(const std::string& list, const meta::Table& t, std::vector<std::uint16_t>* columns) {
  const auto index = parse_index("", list, t);
  columns->clear();
  for (const auto& part : index->parts) columns->push_back(part.column);
  return index.failure();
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
    return wrong("CHECK: " + f.text);
  bool decimal = false, calculates = false, after_value = false;
  const std::vector<Token> all = tokens(check.expression);
  for (std::size_t at = 0; at < all.size(); at++) {
    const Token& token = all[at];
    const int c = token.kind <= Token::Kind::name ? t->column(unquoted(std::string(token.text))) : -1;
    if (c >= 0 && std::ranges::count(check.columns, c) == 0) check.columns.push_back(static_cast<std::uint16_t>(c));
    decimal = decimal || (c >= 0 && t->columns[static_cast<std::size_t>(c)].type == meta::Type::decimal);
    if (c >= 0 && type_of(t->columns[static_cast<std::size_t>(c)]).kind >= Kind::time && is_operand(all, at))
      return wrong("a CHECK can compare dates and times; to calculate with them, write unixepoch(column)");
    calculates = calculates || (after_value && is_arithmetic(token));
    after_value = c >= 0 || token.kind == Token::Kind::number || token.text == ")";
  }
  if (decimal && calculates) return wrong("a CHECK can compare DECIMAL values, but would round them in a calculation");
  t->checks.push_back(std::move(check));
  return {};
}

Failure add_foreign_key(std::string name, TokenReader& w, meta::Table* t) {
  meta::ForeignKey key;
  key.name = std::move(name);
  if (Failure f = read_columns(w.item(), *t, &key.columns)) return f;
  if (!w.take("REFERENCES")) return wrong("write FOREIGN KEY (columns) REFERENCES table (columns)");
  key.parent = w.name();
  for (const std::string& c : w.is("(") ? TokenReader(inside(w.item())).list() : std::vector<std::string>())
    key.parent_columns.push_back(unquoted(c));
  for (bool deletes; (deletes = w.take({"ON", "DELETE"})) || w.take({"ON", "UPDATE"});) {
    using enum meta::Action;
    const meta::Action action = w.take("CASCADE")         ? cascade
                                : w.take({"SET", "NULL"}) ? set_null
                                : w.take("RESTRICT")      ? restrict
                                                          : no_action;
    if (action == no_action && !w.take({"NO", "ACTION"}))
      return wrong("the actions of a foreign key are " + meta::listed(meta::kActions));
    (deletes ? key.on_delete : key.on_update) = action;
  }
  t->foreign.push_back(std::move(key));
  return {};
}

// Returns what is left of the column's definition.
std::string split_column(TokenReader w, Clauses* clauses) {
  const std::string column = w.item();
  std::string left = column;
  while (!w.at_end()) {
    std::string clause = w.take("CONSTRAINT") ? "CONSTRAINT " + w.item() : "";
    if (w.take("AUTO_INCREMENT") || w.take("AUTOINCREMENT")) {
      clauses->counters.push_back(unquoted(column));
    } else if (w.take("UNIQUE")) {
      w.take("KEY");
      clauses->constraints.push_back(clause + " UNIQUE (" + column + ")");
    } else if (w.take("CHECK")) {
      clauses->constraints.push_back(clause + " CHECK " + w.item());
    } else if (w.take("REFERENCES")) {
      clause += " FOREIGN KEY (" + column + ") REFERENCES " + w.item();
      if (w.is("(")) clause += w.item();
      while (w.take("ON")) {
        clause += " ON " + w.item();
        for (int words = w.is("SET") || w.is("NO") ? 2 : 1; words > 0; words--) clause += " " + w.item();
      }
      clauses->constraints.push_back(clause);
    } else if (w.is("(")) {
      const std::string size = w.item();
      left += (w.take("UNSIGNED") ? " UNSIGNED" : "") + size;  // SQLite takes no word behind INT(11)
    } else {
      left += " " + w.item();
    }
  }
  return left;
}

}  // namespace

Result<meta::OrderedIndex> parse_index(const std::string& name, const std::string& columns, const meta::Table& t) {
  Scratch db;
  if (Failure f = db.run(bare_table(t) + ")")) return f;
  if (Failure f = db.run("CREATE INDEX i ON t " + columns)) return f;
  meta::OrderedIndex index;
  Failure refused;
  db.query("PRAGMA index_list(t)", [&](sqlite3_stmt* s) {
    if (sqlite3_column_int(s, 4) != 0) refused = wrong("an index of some rows only (WHERE) is not supported");
  });
  db.query("PRAGMA index_xinfo(i)", [&](sqlite3_stmt* s) {
    if (sqlite3_column_int(s, 5) == 0) return;
    const int column = sqlite3_column_int(s, 1);
    if (column < 0) refused = wrong("an index takes columns, not expressions");
    if (text(s, 4) != "BINARY") refused = wrong("COLLATE " + text(s, 4) + " is not supported by this cluster");
    index.parts.push_back({static_cast<std::uint16_t>(column), sqlite3_column_int(s, 3) != 0});
  });
  if (refused) return refused;
  index.name = name.empty() ? meta::default_index_name(t, index.parts) : name;
  return index;
}

bool is_constraint(TokenReader w) {
  if (!w.take("KEY"))
    return w.is("CONSTRAINT") || w.is("PRIMARY") || w.is("UNIQUE") || w.is("CHECK") || w.is("FOREIGN") || w.is("INDEX");
  if (!w.is("(")) w.item();  // "key VARCHAR(9)" is a column
  return inside(w.item()).find_first_not_of("0123456789, ") != std::string::npos;
}

Failure add_constraint(const std::string& clause, meta::Table* t) {
  TokenReader w(clause);
  std::string name = w.take("CONSTRAINT") ? w.name() : "";
  Failure f;
  if (w.take("CHECK")) {
    f = add_check({name.empty() ? free_name(*t, "chk") : name, inside(w.item()), {}}, t);
  } else if (w.take({"FOREIGN", "KEY"})) {
    const std::string index = w.is("(") ? free_name(*t, "fk") : w.name();
    f = add_foreign_key(name.empty() ? index : name, w, t);
  } else if (w.take({"PRIMARY", "KEY"})) {
    if (!t->primary_key.empty())
      return wrong("the table has a primary key; write DROP PRIMARY KEY, ADD PRIMARY KEY (columns)");
    f = read_columns(w.item(), *t, &t->primary_key);
    for (const std::uint16_t c : t->primary_key) t->columns[c].nullable = false;
  } else {
    const bool unique = w.take("UNIQUE");
    if (!w.take("INDEX") && !w.take("KEY") && !unique) return wrong("'" + clause + "' is no constraint");
    if (!w.is("(")) name = w.name();
    auto index = parse_index(name, w.rest(), *t);
    if (!index) return index.failure();
    if (name.empty()) index->name = free_index_name(*t, *index, unique);
    if (!unique) return t->ordered.push_back(*index), Failure{};
    meta::UniqueIndex u{index->name, {}};
    for (const auto& part : index->parts) u.columns.push_back(part.column);
    const bool implied =
        u.columns == t->primary_key || std::ranges::count(t->unique, u.columns, &meta::UniqueIndex::columns) > 0;
    if (!implied || !name.empty()) t->unique.push_back(std::move(u));
    return {};
  }
  return f || w.at_end() ? f : wrong("'" + w.rest() + "' is not supported by this cluster");
}

Failure set_options(TokenReader& w, meta::Table* t) {
  while (!w.at_end()) {
    if (w.take({"PARTITION", "BY", "KEY"})) {
      const std::string columns = w.item();
      t->distribution_key.clear();
      if (Failure f = columns == "()" ? Failure{} : read_columns(columns, *t, &t->distribution_key)) return f;
    } else if (w.take({"PARTITION_BALANCE", "="})) {
      const auto word = std::ranges::find_if(meta::kBalances, [&](const char* b) { return w.take(b); });
      if (word == std::end(meta::kBalances))
        return wrong("PARTITION_BALANCE is one of " + meta::listed(meta::kBalances));
      t->balance = static_cast<meta::Balance>(word - meta::kBalances);
    } else if (w.take({"FULLY_REPLICATED", "="})) {
      t->fully_replicated = w.take("1");
      if (!t->fully_replicated && !w.take("0")) return wrong("FULLY_REPLICATED is 0 or 1");
    } else if (w.take("COMMENT")) {  // 'NDB_TABLE=FULLY_REPLICATED=1', as MySQL has it
      w.take("=");
      const std::string comment = w.name();
      TokenReader inner(comment);
      if (Failure f = inner.take({"NDB_TABLE", "="}) ? set_options(inner, t) : Failure{}) return f;
    } else if (w.take({"ENGINE", "="}) || w.take({"ALGORITHM", "="}) || w.take({"LOCK", "="})) {
      w.item();
    } else if (!w.take(",") && !w.take({"WITHOUT", "ROWID"})) {
      return wrong("'" + w.rest() + "' has no meaning here; see ndb-sql(1)");
    }
  }
  return {};
}

Clauses split_clauses(const std::string& create_table) {
  Clauses clauses;
  TokenReader w(create_table);
  while (!w.at_end() && !w.is("(")) clauses.statement += w.item() + " ";
  const std::string body = inside(w.item());
  if (body.empty()) return {create_table, {}, {}, {}};  // SQLite says what is wrong
  std::string columns, key;
  for (const std::string& element : TokenReader(body).list()) {
    TokenReader e(element);
    if (!is_constraint(e)) {
      columns += (columns.empty() ? "" : ", ") + split_column(e, &clauses);
      continue;
    }
    if (e.take("CONSTRAINT")) e.item();
    if (!e.take({"PRIMARY", "KEY"})) {
      clauses.constraints.push_back(element);
      continue;
    }
    key += ", PRIMARY KEY " + e.item();
    if (!e.at_end()) is_constraint(e) ? clauses.constraints.push_back(e.rest()) : void(key += " " + e.rest());
  }
  clauses.statement += "(" + columns + key + ")";
  clauses.options = w.rest();
  return clauses;
}

Failure review_checks(const meta::Table& t, std::uint16_t column) {
  for (const meta::Check& check : t.checks) {
    meta::Table unused = t;
    if (Failure f = std::ranges::count(check.columns, column) != 0 ? add_check(check, &unused) : Failure{}) return f;
  }
  return {};
}

Failure add_clauses(const Clauses& clauses, meta::Table* t) {
  for (meta::Column& c : t->columns)
    c.auto_increment = c.auto_increment || std::ranges::any_of(clauses.counters, [&](const std::string& name) {
                         return same_name(name, c.name);
                       });
  for (const std::string& clause : clauses.constraints) {
    if (Failure f = add_constraint(clause, t)) return f;
  }
  TokenReader options(clauses.options);
  return set_options(options, t);
}

}  // namespace ndb::sql
