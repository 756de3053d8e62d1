// Operands: literals, columns, parentheses, CASE, CAST.
#include <cstdlib>

#include "base/text.h"
#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/translator.h"

namespace ndb::sql {

using Form = Value::Form;

namespace {

Value number(const std::string& text) {
  Value v{text, {}, Form::number, text};
  if (text.size() > 1 && (text[1] | 32) == 'x') {
    v.literal = std::to_string(static_cast<std::int64_t>(std::strtoull(text.c_str(), nullptr, 16)));
  }
  const auto n = Number::parse(v.literal);
  if (n && n->to_int64() && v.literal.find_first_of(".eE") == std::string::npos) v.type.kind = Kind::integer;
  return v;
}

}  // namespace

Value Translator::operand(const Scope& scope) {
  if (at_end()) return {};
  const Token& t = tokens_[at_];
  const std::string text(t.text);
  switch (t.kind) {
    case Token::Kind::number:
      at_++;
      return number(text);
    case Token::Kind::string:
      at_++;
      return {text, {Kind::text}, Form::string, unquoted(text)};
    case Token::Kind::blob:
      at_++;
      return {text, {Kind::text}};
    case Token::Kind::sign:
      if (text == "(") return in_parentheses(scope);
      if (text == "-" || text == "+" || text == "~") return sign(scope);
      refuse("'" + text + "' is not supported with columns of exact types");
      return {};
    case Token::Kind::word:
    case Token::Kind::name:
      break;
  }
  if (at("CASE")) return cases(scope);
  if (at("CAST") && at("(", 1)) return cast(scope);
  if (take("NULL")) return {"NULL", {}, Form::null};
  if (at("EXISTS") && at("(", 1)) {
    at_ += 2;
    const Query q = query(&scope);
    expect(")");
    return {"EXISTS (" + this->text(q) + ")", {Kind::integer}};
  }
  for (const auto& [word, kind] :
       {std::pair{"CURRENT_TIMESTAMP", Kind::datetime}, {"CURRENT_DATE", Kind::date}, {"CURRENT_TIME", Kind::time}}) {
    if (take(word)) return {.sql = word, .type = {Kind::text}, .spells = kind};
  }
  return identifier(scope);
}

Value Translator::identifier(const Scope& scope) {
  const Token first = tokens_[at_];
  std::string table, column = name();
  if (first.kind == Token::Kind::word && take("(")) return function(scope, column);
  std::string sql(first.text);
  while (take(".", &sql)) {
    table = column;
    sql += std::string(tokens_[std::min(at_, tokens_.size() - 1)].text);
    column = name();
  }
  if (const Field* f = find(scope, table, column)) {
    const std::string written = sql;
    for (std::size_t i = 0; scope.spelled != nullptr && i < scope.aliases.size(); i++) {
      const Item& item = (*scope.spelled)[i];
      if (f != &scope.aliases[i] || !item.named) continue;
      // In `o + 1 AS o`, SQLite would take an outer query's column for the alias again.
      if (scope.outer == nullptr || find(*scope.outer, {}, column) == nullptr) sql = "(" + item.value.sql + ")";
    }
    if (f->alias && sql == written) kept_aliases_.insert(lowered(column));
    return {.sql = sql,
            .type = table.empty() ? f->merged.value_or(f->type) : f->type,
            .form = Form::column,
            .column = column};
  }
  if (first.kind == Token::Kind::name && first.text[0] == '"' &&
      table.empty()) {  // no column: SQLite takes it for a text
    return {sql, {Kind::text}, Form::string, column};
  }
  const bool boolean = first.kind == Token::Kind::word && (same_name(column, "TRUE") || same_name(column, "FALSE"));
  if (boolean) return {sql, {Kind::integer}, Form::truth};
  return {.sql = sql, .type = {}, .form = Form::column, .column = column};
}

const Field* Translator::find(const Scope& scope, const std::string& table, const std::string& column) {
  for (const Scope* s = &scope; s != nullptr; s = s->outer) {
    for (const Source& source : s->sources) {
      if (!table.empty() && !same_name(source.name, table)) continue;
      for (const Field& f : source.fields) {
        if (!same_name(f.name, column)) continue;
        if (!f.origin.empty()) result_.origins.insert(f.origin);
        return &f;
      }
    }
    for (const Field& f : s->aliases) {
      if (table.empty() && same_name(f.name, column)) return &f;
    }
  }
  return nullptr;
}

// (expression), (a, b) or (SELECT ..)
Value Translator::in_parentheses(const Scope& scope) {
  expect("(");
  if (at("SELECT") || at("WITH") || at("VALUES")) {
    const Query q = query(&scope);
    expect(")");
    Value v{"(" + text(q) + ")", q.columns.empty() ? ValueType{} : q.columns[0].type};
    if (q.columns.size() < 2) return v;
    v.form = Form::row;
    for (const Field& f : q.columns) {
      if (f.type.exact() || f.type.mixed)
        refuse("a query of several columns that is used as a list does not take exact types");
    }
    v.type = {};
    return v;
  }
  Value v = expression(scope);
  if (!at(",")) {
    expect(")");
    v.sql = "(" + v.sql + ")";
    if (v.form == Form::column) v.form = Form::other;
    return v;
  }
  Value list;
  list.form = Form::row;
  list.row.push_back(std::move(v));
  while (take(",")) list.row.push_back(expression(scope));
  expect(")");
  for (const Value& x : list.row) list.sql += (list.sql.empty() ? "(" : ", ") + plain(x);
  list.sql += ")";
  return list;
}

Value Translator::cases(const Scope& scope) {
  expect("CASE");
  std::vector<Value> tests, results;  // the base is tests[0]
  const bool base = !at("WHEN");
  if (base) tests.push_back(expression(scope));
  while (take("WHEN")) {
    tests.push_back(expression(scope));
    expect("THEN");
    results.push_back(expression(scope));
  }
  const bool otherwise = take("ELSE");
  if (otherwise) results.push_back(expression(scope));
  expect("END");
  auto pointers = [](const std::vector<Value>& values) {
    std::vector<const Value*> p;
    for (const Value& v : values) p.push_back(&v);
    return p;
  };
  const ValueType t = combined(pointers(results)), test = base ? compared(pointers(tests)) : ValueType{};
  const auto text = [&](ValueType type) {
    std::string sql = base ? "CASE " + as(tests[0], test) : "CASE";
    for (std::size_t i = 0; i + (otherwise ? 1 : 0) < results.size(); i++) {
      const Value& when = tests[i + (base ? 1 : 0)];
      sql += " WHEN " + (base ? as(when, test) : truth(when)) + " THEN " + as(results[i], type);
    }
    return sql + (otherwise ? " ELSE " + as(results.back(), type) : "") + " END";
  };
  const bool numbers = all_numbers(pointers(results));
  return {.sql = text(t), .type = t, .as_decimal = numbers ? text({Kind::decimal}) : ""};
}

Value Translator::cast(const Scope& scope) {
  at_ += 2;
  const Value v = expression(scope);
  expect("AS");
  std::string declared;
  for (int depth = 0; !at_end() && (depth > 0 || !at(")"));) {
    depth += at("(") ? 1 : at(")") ? -1 : 0;
    copy(&declared);
  }
  expect(")");
  meta::Column c;
  const bool known = !parse_type(declared, &c);
  const ValueType t = known ? type_of(c) : ValueType{};
  const bool has_digits = declared.find('(') != std::string::npos;
  const auto with_digits = [&](const std::string& sql) -> Value {
    if (t.number()) return {fmt::format("ndb_round({}, {})", sql, t.digits), t};
    return {fmt::format("ndb_cut({}, {}, {})", sql, static_cast<int>(t.kind), t.digits), t};
  };
  if (t.kind == Kind::time && v.type.calendar()) {
    const ValueType time{Kind::time, v.type.digits};
    const std::string sql = as({"substr(" + plain({v.sql, {Kind::datetime, v.type.digits}}) + ", 12)", {}}, time);
    return has_digits ? with_digits(sql) : Value{sql, time};
  }
  if (t.exact() && v.type.exact() && (t.number() != v.type.number() || t.calendar() != v.type.calendar()))
    refuse(fmt::format("a {} cannot be cast to a {}", name_of(v.type.kind), name_of(t.kind)));
  if (t.number()) {
    const std::string number = as(v, t);
    return !has_digits && t.kind == Kind::decimal ? Value{number, {Kind::decimal, v.type.digits}} : with_digits(number);
  }
  if (t.kind == Kind::date) {
    const ValueType moment{Kind::datetime};
    return {as({"substr(" + plain({as(v, moment), moment}) + ", 1, 10)", {}}, t), t};
  }
  if (t.exact()) return has_digits ? with_digits(as(v, t)) : Value{as(v, t), t};
  // The outer CAST gives the affinity, with which SQLite compares the result with a text.
  if (v.type.number() && t.kind == Kind::integer) return {"CAST(ndb_integer(" + v.sql + ") AS INTEGER)", t};
  if (v.type.number() && known && t.kind == Kind::any) return {"CAST(ndb_real(" + v.sql + ") AS REAL)", t};
  const auto names = [&](const char* part) { return lowered(declared).find(part) != std::string::npos; };
  if ((v.type.exact() || v.type.mixed) && !known && !names("char") && !names("text") && !names("clob") &&
      !names("blob"))
    refuse("'" + std::string(trim(declared)) +
           "' is no type of this cluster: cast to DECIMAL, BIGINT UNSIGNED, INTEGER, REAL or TEXT");
  if (known && is_binary(c.type) && (v.type.exact() || v.type.mixed)) declared = " BLOB";  // not SQLite's NUMERIC
  return {"CAST(" + plain(v) + " AS" + declared + ")", t};
}

}  // namespace ndb::sql
