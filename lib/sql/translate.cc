#include "sql/translate.h"

#include <utility>

#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/translator.h"

namespace ndb::sql {

Result<Translation> translate(std::string_view statement, const Tables& tables) {
  return Translator(statement, tables).run();
}

Result<Translation> Translator::run() {
  statement(&result_.sql);
  take(";");
  if (exact_window_ && inherited_range_) refuse(kNoExactRange);
  if (!at_end()) refuse("'" + std::string(tokens_[at_].text) + "' is not supported with columns of exact types");
  if (failure_) return failure_;
  return std::move(result_);
}

// Tokens

void Translator::refuse(std::string why) {
  if (!failure_) failure_ = {Error::bad_definition, std::move(why)};
  at_ = tokens_.size();
}

bool Translator::at(std::string_view word, std::size_t ahead) const {
  if (at_ + ahead >= tokens_.size()) return false;
  const Token& t = tokens_[at_ + ahead];
  return (t.kind == Token::Kind::word || t.kind == Token::Kind::sign) && same_name(t.text, word);
}

bool Translator::take(std::string_view word) {
  if (!at(word)) return false;
  at_++;
  return true;
}

bool Translator::take(std::string_view word, std::string* copy) {
  if (!take(word)) return false;
  *copy += (word == "." || word == "," || word == ")" || (!copy->empty() && copy->back() == '.') ? "" : " ") +
           std::string(word);
  return true;
}

void Translator::expect(std::string_view word) {
  if (!take(word)) {
    refuse("'" + std::string(at_end() ? "the end" : tokens_[at_].text) +
           "' is not supported with columns of exact types");
  }
}

void Translator::copy(std::string* out) {
  if (!at_end()) *out += " " + std::string(tokens_[at_++].text);
}

std::string Translator::name() {
  if (at_end()) return {};
  return unquoted(std::string(tokens_[at_++].text));
}

std::string Translator::alias() {
  if (take("AS")) return name();
  if (at_end() || tokens_[at_].kind == Token::Kind::sign || tokens_[at_].kind == Token::Kind::number) return {};
  if (tokens_[at_].kind == Token::Kind::word) {
    for (const char* word : {"FROM",      "WHERE",  "GROUP", "HAVING", "WINDOW",  "ORDER",   "LIMIT", "UNION",
                             "INTERSECT", "EXCEPT", "ON",    "USING",  "JOIN",    "NATURAL", "LEFT",  "RIGHT",
                             "FULL",      "OUTER",  "INNER", "CROSS",  "INDEXED", "NOT",     "SET",   "RETURNING"}) {
      if (at(word)) return {};
    }
  }
  return name();
}

void Translator::jump(std::size_t end, std::size_t to) {
  if (at_ < end && !at_end() && !at(";"))
    refuse("'" + std::string(tokens_[at_].text) + "' is not supported here with columns of exact types");
  if (!failure_) at_ = to;
}

// Statements

void Translator::statement(std::string* out) {
  const bool explained = take("EXPLAIN", out);
  if (explained && take("QUERY", out)) take("PLAN", out);
  if (at("CREATE")) return create(out);
  const std::size_t begin = at_;
  if (at("WITH")) {
    const std::string before = with(nullptr);
    if (at("SELECT") || at("VALUES")) {
      at_ = begin;
      common_.clear();
    } else {
      *out += before;
    }
  }
  if (at("INSERT") || at("REPLACE")) return insert(out);
  if (at("UPDATE")) return update(out);
  if (at("DELETE")) return remove(out);
  const Query q = query(nullptr);
  *out += (out->empty() ? "" : " ") + text(q);
  for (const Field& f : q.columns) result_.columns.push_back(explained ? ValueType{} : f.type);
}

// CREATE TEMP TABLE .. AS SELECT: SQLite keeps the rows, with its own types.
void Translator::create(std::string* out) {
  while (!at_end() && !at("AS")) copy(out);
  expect("AS");
  const Query q = query(nullptr);
  for (const Field& f : q.columns) {
    if (!f.type.number() && f.type.kind != Kind::time) continue;
    refuse("a temporary table has no " + std::string(name_of(f.type.kind)) + " for '" + f.name +
           "': write CAST(.. AS TEXT), or make a table of the cluster");
  }
  *out += " AS " + converted(q, [&](const Value& v, std::size_t) { return plain(v); });
}

// The table that a statement changes.
void Translator::target(Scope* scope, std::string* out) {
  auto common = std::exchange(common_, {});  // WITH does not hide it
  Source table = table_named(out);
  common_ = std::move(common);
  if (table.fields.empty()) refuse("table '" + table.name + "' is not known");
  if (take("AS", out)) {
    table.name = name();
    *out += " " + quoted(table.name);
  }
  indexed(out);
  scope->sources.push_back(std::move(table));
}

void Translator::insert(std::string* out) {
  while (!at_end() && !at("INTO")) copy(out);
  take("INTO", out);
  Scope scope;
  target(&scope, out);
  std::vector<ValueType> types;
  if (take("(", out)) {
    while (!at_end() && !take(")", out)) {
      const std::string column = name();
      *out += quoted(column);
      types.push_back({});
      for (const Field& f : scope.sources[0].fields) {
        if (same_name(f.name, column)) types.back() = f.type;
      }
      take(",", out);
    }
  } else {
    for (const Field& f : scope.sources[0].fields) {
      if (!f.hidden) types.push_back(f.type);
    }
  }
  if (take("DEFAULT", out)) {
    take("VALUES", out);
  } else {
    const Query q = query(nullptr);
    *out += " " + converted(q, [&](const Value& v, std::size_t i) {
              const ValueType type = i < types.size() ? types[i] : ValueType{};
              return at("RETURNING") && type.exact() && !v.type.exact() ? as(v, type) : stored(v, type);
            });
  }
  returning(scope, out);
}

void Translator::update(std::string* out) {
  copy(out);
  if (take("OR", out)) copy(out);
  Scope scope;
  target(&scope, out);
  expect("SET");
  *out += " SET";
  const std::size_t set = at_;
  const std::size_t end = at_ = find_from();
  std::string behind;
  if (take("FROM", &behind)) from(&scope, &behind);
  insert_conditions(scope, &behind);
  const std::size_t after = at_;
  at_ = set;
  assignments(scope, out);
  jump(end, after);
  *out += behind;
  clauses(scope, out);
  returning(scope, out);
}

void Translator::assignments(const Scope& scope, std::string* out) {
  auto type_of = [&](const std::string& column) -> ValueType {
    for (const Field& f : scope.sources[0].fields) {
      if (same_name(f.name, column)) return f.type;
    }
    return {};
  };
  do {
    std::vector<ValueType> types;
    if (take("(", out)) {
      while (!at_end() && !take(")", out)) {
        types.push_back(type_of(name()));
        *out += quoted(unquoted(std::string(tokens_[at_ - 1].text)));
        take(",", out);
      }
      expect("=");
      const Value v = expression(scope);
      if (types.size() == 1) {
        *out += " = " + stored(v, types[0]);
        continue;
      }
      if (v.row.size() != types.size()) {
        for (const ValueType& t : types) {
          if (t.exact()) refuse("(a, b) = (SELECT ..) does not take exact types: write a = .., b = ..");
        }
        *out += " = " + v.sql;
        continue;
      }
      for (std::size_t i = 0; i < types.size(); i++) *out += (i ? ", " : " = (") + stored(v.row[i], types[i]);
      *out += ")";
      continue;
    }
    const std::string column = name();
    expect("=");
    *out += " " + quoted(column) + " = " + stored(expression(scope), type_of(column));
  } while (take(",", out));
}

void Translator::remove(std::string* out) {
  copy(out);
  take("FROM", out);
  Scope scope;
  target(&scope, out);
  clauses(scope, out);
  returning(scope, out);
}

// RETURNING, and what SQLite allows beside it.
void Translator::returning(const Scope& scope, std::string* out) {
  if (take("ORDER", out)) {
    take("BY", out);
    sorted(scope, Terms::window_order, out);
  }
  limits(scope, out);
  if (!take("RETURNING", out)) return;
  Query q;
  q.parts.emplace_back();
  items(scope, &q.parts[0]);
  name_columns(&q);
  *out += text(q);
  for (const Field& f : q.columns) result_.columns.push_back(f.type);
}

}  // namespace ndb::sql
