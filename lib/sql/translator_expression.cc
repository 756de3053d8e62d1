// Expressions: operators by precedence, as in SQLite's grammar.
#include <algorithm>

#include "base/text.h"
#include "sql/ddl/definition.h"
#include "sql/translator.h"

namespace ndb::sql {

using Form = Value::Form;

namespace {

enum Power { kOr = 1, kAnd, kNot, kEqual, kLess, kBits, kSum, kProduct, kConcat, kCollate, kSign };

Value boolean(std::string sql) { return {std::move(sql), {Kind::integer}}; }

std::string blob(const Number& n) {
  std::string out = "x'";
  put_hex_digits(n.encoded(), &out);
  return out + "'";
}

bool same_family(ValueType a, ValueType b) {
  return a.kind == b.kind || (a.number() && b.number()) || (a.calendar() && b.calendar());
}

bool literal(const Value& v) { return v.form == Form::number || v.form == Form::string; }

// A number is no TIME, except that both have a zero.
std::optional<Number> literal_as(Kind kind, const Value& v) {
  return kind == Kind::time && v.form == Form::number && v.literal == "0" ? Number{} : exact_from_text(kind, v.literal);
}

// Zeros at the end count: they ask for a longer quotient.
int written_digits(const std::string& literal) {
  const std::size_t point = literal.find('.');
  if (point == std::string::npos || literal.find_first_of("eE") != std::string::npos) return 0;
  return static_cast<int>(std::min<std::size_t>(literal.find_last_of("0123456789.") - point, Number::kDigits));
}

// The type of a literal among values of type `t`, if it can be one of them.
std::optional<ValueType> as_one_of(ValueType t, const Value& v) {
  const auto n = literal_as(t.kind, v);
  if (!n) return {};
  if (t.number() && v.literal.find_first_of(".eE") != std::string::npos)
    return ValueType{Kind::decimal, std::max(n->digits(), written_digits(v.literal))};
  return ValueType{t.kind, t.number() ? 0 : t.digits};
}

bool is_null(const Value* v) { return v->form == Form::null || v->type.only_null; }

bool holds_exact(const Value& v) { return v.type.exact() || v.type.mixed || std::ranges::any_of(v.row, holds_exact); }

ValueType joined(ValueType a, ValueType b) {  // of one family
  return {a.kind == b.kind ? a.kind : a.number() ? Kind::decimal : Kind::datetime, std::max(a.digits, b.digits)};
}

// 0.1 + 0.2 is 0.3 when it meets an exact value.
std::optional<Value> constant(const Value& left, const std::string& op, const Value& right) {
  if (left.form != Form::number || right.form != Form::number) return {};
  const auto a = Number::parse(left.literal), b = Number::parse(right.literal);
  if (!a || !b || (op != "+" && op != "-" && op != "*")) return {};
  const auto n = op == "*" ? Number::multiply(*a, *b) : Number::add(*a, op == "-" ? -*b : *b);
  if (!n) return {};
  const bool integers = left.type.kind == Kind::integer && right.type.kind == Kind::integer && n->to_int64();
  const int l = written_digits(left.literal), r = written_digits(right.literal);
  const int least = (left.literal + right.literal).find_first_of(".eE") == std::string::npos ? 0 : 1;
  const int digits = std::clamp(op == "*" ? l + r : std::max(l, r), least, Number::kDigits);
  return Value{
      left.sql + " " + op + " " + right.sql, {integers ? Kind::integer : Kind::any}, Form::number, n->text(digits)};
}

std::string number_text(Kind kind) { return std::to_string(static_cast<int>(kind)); }

}  // namespace

// Types

ValueType Translator::compared(const std::vector<const Value*>& values) {
  const auto may_be_number = [](const Value* v) {
    return !v->type.exact() && v->type.kind != Kind::text && !is_null(v);
  };
  ValueType t;
  for (const Value* v : values) {
    const auto clashes = [&](const Value* other) { return other != v && (other->type.mixed || may_be_number(other)); };
    if (v->type.mixed && std::ranges::any_of(values, clashes)) refuse(kMixed);
    if (!v->type.exact()) continue;
    if (t.exact() && !same_family(t, v->type)) {
      refuse("a " + std::string(name_of(t.kind)) + " cannot be compared with a " + std::string(name_of(v->type.kind)) +
             ": write CAST(.. AS TEXT), or time_to_sec(..)");
    }
    t = t.exact() ? joined(t, v->type) : v->type;
  }
  return t;
}

ValueType Translator::combined(const std::vector<const Value*>& values) {
  const auto is_quantity = [](const Value* v) {
    return v->type.number() || v->type.kind == Kind::time || v->type.mixed;
  };
  const auto is_plain_number = [](const Value* v) {
    return v->form == Form::number || (v->type.kind == Kind::integer && !is_null(v));
  };
  const bool date_or_number =
      std::ranges::any_of(values, &ValueType::calendar, &Value::type) && std::ranges::any_of(values, is_plain_number);
  const ValueType as_text{Kind::text, 0, date_or_number || std::ranges::any_of(values, is_quantity)};
  ValueType t, plain_type{.kind = Kind::integer, .only_null = std::ranges::all_of(values, is_null)};
  for (const Value* v : values) {
    if (is_null(v)) continue;
    if (v->type.kind != Kind::integer) plain_type = v->type.kind == Kind::text ? ValueType{Kind::text} : ValueType{};
    if (!v->type.exact()) continue;
    if (t.exact() && !same_family(t, v->type)) return as_text;
    t = t.exact() ? joined(t, v->type) : v->type;
  }
  if (!t.exact()) return as_text.mixed ? as_text : plain_type;
  for (const Value* v : values) {
    if (v->type.exact() || is_null(v)) continue;
    if (same_family(t, {v->spells})) {
      t = joined(t, {v->spells});
      continue;
    }
    if (!literal(*v)) {
      if (v->type.kind == Kind::text || (v->type.kind == Kind::integer && !t.number())) return as_text;
      if (v->type.kind == Kind::any && t.kind == Kind::whole) t.kind = Kind::decimal;
      continue;
    }
    const auto own = as_one_of(t, *v);
    if (!own) return as_text;
    t = joined(t, *own);
  }
  return t;
}

bool Translator::all_numbers(const std::vector<const Value*>& values) {
  return std::ranges::all_of(values, [](const Value* v) {
    if (v->form == Form::number) return exact_from_text(Kind::decimal, v->literal).has_value();
    return v->form == Form::null || v->type.kind == Kind::integer || !v->as_decimal.empty();
  });
}

std::string Translator::as(const Value& v, ValueType wanted) {
  if (v.form == Form::null) return v.sql;
  if (v.form == Form::row) {
    refuse("a list of values is used where one value is expected");
    return v.sql;
  }
  if (!wanted.exact()) {
    if (!v.type.exact()) return v.sql;
    return fmt::format("ndb_text({}, {}, {})", v.sql, number_text(v.type.kind), v.type.digits);
  }
  if (v.type.exact()) return v.sql;
  if (wanted.number() && !v.as_decimal.empty()) return v.as_decimal;
  if (v.type.kind == Kind::integer && !is_null(&v) && !wanted.number() && !literal(v)) {
    refuse("a number cannot be used as a " + std::string(name_of(wanted.kind)));
  }
  if (!literal(v)) return "ndb_exact(" + v.sql + ", " + number_text(wanted.kind) + ")";
  const auto n = literal_as(wanted.kind, v);
  if (!n) {
    refuse("'" + v.literal + "' is no " + std::string(name_of(wanted.kind)));
    return v.sql;
  }
  return blob(*n);
}

std::string Translator::truth(const Value& v) {
  if (v.type.mixed) refuse(kMixed);
  return v.type.exact() ? "(" + v.sql + " <> " + blob(Number{}) + ")" : v.sql;
}

// For a column of a table. What SQLite has as a number or text is converted with the row.
std::string Translator::stored(const Value& v, ValueType column) {
  if (v.form == Form::row) return as(v, {});
  if (column.loose && v.type.mixed) refuse(kMixed);
  if (column.loose && v.type.kind == Kind::whole) return "ndb_integer(" + v.sql + ")";
  if (column.loose && v.type.kind == Kind::decimal)
    refuse("a temporary table has no DECIMAL: declare its column as TEXT or REAL, or write CAST");
  if (v.type.exact()) return column.exact() && same_family(v.type, column) ? v.sql : plain(v);
  if (column.number() && !v.as_decimal.empty()) return v.as_decimal;
  if (column.number() && v.form == Form::number) {
    if (const auto n = exact_from_text(column.kind, v.literal)) return blob(*n);
  }
  return v.sql;
}

// The texts of values that are compared with each other, in one type; those of lists column by column.
std::vector<std::string> Translator::alike(const std::vector<Value>& values) {
  std::vector<std::string> texts;
  if (std::ranges::none_of(values, holds_exact)) {
    for (const Value& v : values) texts.push_back(v.sql);
    return texts;
  }
  texts.resize(values.size());
  const bool lists = std::ranges::any_of(values, [](const Value& v) { return v.form == Form::row; });
  const std::size_t width = lists ? values[0].row.size() : 1;
  if (lists && std::ranges::any_of(values, [&](const Value& v) { return width == 0 || v.row.size() != width; })) {
    refuse("a list with exact types cannot be compared with a query: compare its values one by one");
    return texts;
  }
  for (std::size_t c = 0; c < width; c++) {
    std::vector<const Value*> column;
    for (const Value& v : values) column.push_back(lists ? &v.row[c] : &v);
    const ValueType t = compared(column);
    const char* before = !lists ? "" : c == 0 ? "(" : ", ";
    const char* behind = lists && c + 1 == width ? ")" : "";
    for (std::size_t i = 0; i < values.size(); i++) texts[i] += before + as(*column[i], t) + behind;
  }
  return texts;
}

// Operators

Value Translator::compare(const Value& left, const std::string& op, const Value& right) {
  if (left.form == Form::row || right.form == Form::row) {
    const auto both = alike({left, right});
    return boolean(both[0] + " " + op + " " + both[1]);
  }
  const ValueType t = compared({&left, &right});
  if (!t.exact()) return boolean(left.sql + " " + op + " " + right.sql);
  const std::string both = as(left, t) + " " + op + " " + as(right, t);
  const bool from_left = left.type.kind == Kind::integer, from_right = right.type.kind == Kind::integer;
  const bool columns = left.form == Form::column && right.form == Form::column;
  if ((op != "=" && op != "==") || !columns || !(from_left || from_right)) return boolean(both);
  // Stated in both forms, so that a row can be looked up in either table.
  const Value& integer = from_left ? left : right;
  const Value& exact = from_left ? right : left;
  return boolean("(" + both + " AND " + integer.sql + " = ndb_native(" + exact.sql + "))");
}

Value Translator::calculate(const Value& left, const std::string& op, const Value& right) {
  const ValueType l = left.type, r = right.type;
  if (!l.exact() && !r.exact()) {
    if (l.mixed || r.mixed) refuse(kMixed);
    if (auto folded = constant(left, op, right)) return *folded;
    const bool integers = l.kind == Kind::integer && r.kind == Kind::integer;
    return {left.sql + " " + op + " " + right.sql, {integers ? Kind::integer : Kind::any}};
  }
  if ((l.exact() && !l.number()) || (r.exact() && !r.number())) return calculate_time(left, op, right);
  auto type_of = [](const Value& v) {
    if (v.form != Form::number) return v.type;
    return as_one_of({Kind::whole}, v).value_or(v.type);
  };
  const ValueType a = type_of(left), b = type_of(right);
  const bool whole =
      (a.kind == Kind::whole || a.kind == Kind::integer) && (b.kind == Kind::whole || b.kind == Kind::integer);
  const Kind kind = whole ? Kind::whole : Kind::decimal;
  const std::string arguments = as(left, {Kind::decimal}) + ", " + as(right, {Kind::decimal});
  auto call = [&](const char* name, int digits) {
    digits = std::min(digits, Number::kDigits);
    return Value{std::string(name) + "(" + arguments + ")", {kind, digits}};
  };
  if (op == "+") return call("ndb_add", std::max(a.digits, b.digits));
  if (op == "-") return call("ndb_subtract", std::max(a.digits, b.digits));
  if (op == "*") return call("ndb_multiply", a.digits + b.digits);
  if (op == "%") return call("ndb_remainder", std::max(a.digits, b.digits));
  if (op == "/" && whole) return call("ndb_quotient", 0);
  if (op == "/") {
    const int digits = std::min(a.digits + 4, Number::kDigits);
    return {fmt::format("ndb_divide({}, {})", arguments, digits), {kind, digits}};
  }
  if (!whole) refuse("'" + op + "' requires whole numbers: write CAST(.. AS INTEGER)");
  return {"ndb_bits(" + as(left, {Kind::whole}) + ", '" + op + "', " + as(right, {Kind::whole}) + ")", {Kind::whole}};
}

// TIME + TIME, DATETIME + TIME, DATETIME - DATETIME.
Value Translator::calculate_time(const Value& left, const std::string& op, const Value& right) {
  auto type_of = [](const Value& v) -> ValueType {
    if (v.spells != Kind::any) return {v.spells};
    if (v.type.exact() || v.form != Form::string) return v.type;
    return {exact_from_text(Kind::time, v.literal) ? Kind::time : Kind::datetime};
  };
  const ValueType a = type_of(left), b = type_of(right);
  const bool sum = op == "+" && ((a.kind == Kind::time && (b.kind == Kind::time || b.calendar())) ||
                                 (a.calendar() && b.kind == Kind::time));
  const bool difference = op == "-" && ((a.calendar() && (b.calendar() || b.kind == Kind::time)) ||
                                        (a.kind == Kind::time && b.kind == Kind::time));
  if (!sum && !difference) {
    const bool time = a.kind == Kind::time || b.kind == Kind::time;
    refuse(std::string(name_of(a.exact() ? a.kind : b.kind)) + " '" + op + "' " +
           (a.exact() && b.exact() ? std::string(name_of(b.kind)) : "a number") + " has no meaning: write " +
           (time ? "sec_to_time(time_to_sec(..) " + op + " ..)" : "datetime(.., '+1 day')"));
  }
  const bool duration = a.kind == b.kind ? a.kind == Kind::time || difference : a.calendar() && b.calendar();
  const ValueType type{duration ? Kind::time : Kind::datetime, std::max(a.digits, b.digits)};
  return {(sum ? "ndb_add(" : "ndb_subtract(") + as(left, a) + ", " + as(right, b) + ")", type};
}

Value Translator::sign(const Scope& scope) {
  const std::string op(tokens_[at_++].text);
  Value v = expression(scope, kSign);
  if (op != "+" && v.type.mixed) refuse(kMixed);
  if (op == "+" && v.type.exact()) return {"+ " + v.sql, v.type};
  if (!v.type.exact()) {
    if (v.form != Form::number || op == "~") return {op + " " + v.sql, v.type};
    v.sql = op + " " + v.sql;
    if (op == "-") v.literal = v.literal[0] == '-' ? v.literal.substr(1) : "-" + v.literal;
    return v;
  }
  const bool inverted = op == "~" && v.type.kind == Kind::whole;
  if (!inverted && (op == "~" || v.type.calendar())) {
    refuse("'" + op + "' cannot be applied to a " + std::string(name_of(v.type.kind)));
  }
  return {"ndb_subtract(" + blob(inverted ? Number::of_unsigned(UINT64_MAX) : Number{}) + ", " + v.sql + ")", v.type};
}

Value Translator::is(const Scope& scope, const Value& left) {
  std::string op = "IS";
  take("NOT", &op);
  if (take("DISTINCT", &op)) take("FROM", &op);
  const Value right = expression(scope, kEqual + 1);
  return right.form == Form::truth ? boolean(truth(left) + " " + op + " " + right.sql) : compare(left, op, right);
}

Value Translator::between(const Scope& scope, const Value& left, const std::string& op) {
  const Value low = expression(scope, kNot);
  expect("AND");
  const Value high = expression(scope, kEqual + 1);
  const auto all = alike({left, low, high});
  return boolean(all[0] + " " + op + " " + all[1] + " AND " + all[2]);
}

Value Translator::in(const Scope& scope, Value left, const std::string& op) {
  if (!take("(")) {  // the name of a table
    std::string table;
    Source s = table_named(&table);
    if (!s.view.empty()) table = " " + view(&s);
    if (holds_exact(left) || std::ranges::any_of(s.fields, &ValueType::exact, &Field::type))
      refuse("'IN " + s.name + "' does not take exact types: write IN (SELECT ..)");
    return boolean(left.sql + " " + op + table);
  }
  std::vector<Value> single{left};
  const std::vector<Value>& values = left.form == Form::row ? left.row : single;
  auto list = [&](const std::vector<ValueType>& types) {
    std::string out;
    for (std::size_t i = 0; i < values.size(); i++) out += (i ? ", " : "") + as(values[i], types[i]);
    return left.form == Form::row ? "(" + out + ")" : out;
  };
  std::vector<ValueType> types;
  if (at("SELECT") || at("WITH") || at("VALUES")) {
    const Query q = query(&scope);
    expect(")");
    for (std::size_t i = 0; i < values.size() && i < q.columns.size(); i++) {
      const Value column{{}, q.columns[i].type};
      types.push_back(compared({&values[i], &column}));
    }
    types.resize(values.size());
    // An INTEGER column stays as it is: its table may look the values up.
    auto native = [&](std::size_t i) {
      return types[i].number() && values[i].form == Form::column && values[i].type.kind == Kind::integer;
    };
    const Convert convert = [&](const Value& v, std::size_t i) {
      if (i >= types.size()) return plain(v);
      if (!native(i)) return as(v, types[i]);
      // What is no INTEGER equals none, in either form; a null would make NOT IN unknown.
      return v.type.exact() ? "ifnull(ndb_native(" + v.sql + "), " + v.sql + ")" : v.sql;
    };
    const bool exact = std::ranges::any_of(types, &ValueType::exact);  // else a COLLATE must stay where it is
    const std::string inner = exact ? converted(q, convert) : text(q, convert);
    for (std::size_t i = 0; i < types.size(); i++) {
      if (native(i)) types[i] = {};
    }
    return boolean(list(types) + " " + op + " (" + inner + ")");
  }
  std::vector<Value> all{left};
  while (!take(")") && !at_end()) {
    all.push_back(expression(scope));
    take(",");
  }
  const auto texts = alike(all);
  return boolean(fmt::format("{} {} ({})", texts[0], op, fmt::join(texts.begin() + 1, texts.end(), ", ")));
}

// One operator behind `left`, if its precedence is at least `power`.
bool Translator::infix(const Scope& scope, int power, Value* left) {
  static const std::vector<std::pair<std::string_view, int>> kSigns{
      {"=", kEqual},   {"==", kEqual},  {"<>", kEqual},  {"!=", kEqual},  {"<", kLess},
      {"<=", kLess},   {">", kLess},    {">=", kLess},   {"&", kBits},    {"|", kBits},
      {"<<", kBits},   {">>", kBits},   {"+", kSum},     {"-", kSum},     {"*", kProduct},
      {"/", kProduct}, {"%", kProduct}, {"||", kConcat}, {"->", kConcat}, {"->>", kConcat}};
  if (at_end()) return false;
  for (const auto& [text, binds] : kSigns) {
    if (tokens_[at_].text != text) continue;
    if (binds < power) return false;
    at_++;
    const std::string op(text);
    const Value right = expression(scope, binds + 1);
    if (binds <= kLess)
      *left = compare(*left, op, right);
    else if (binds < kConcat)
      *left = calculate(*left, op, right);
    else
      *left = {plain(*left) + " " + op + " " + plain(right), {op == "||" ? Kind::text : Kind::any}};
    return true;
  }
  if (at("AND") || at("OR")) {
    const int binds = at("AND") ? kAnd : kOr;
    if (binds < power) return false;
    std::string sql = truth(*left);
    copy(&sql);
    *left = boolean(sql + " " + truth(expression(scope, binds + 1)));
    return true;
  }
  if (at("COLLATE")) {
    if (power > kCollate) return false;
    at_++;
    std::string collation = " COLLATE";
    copy(&collation);
    if (!left->type.exact()) left->sql += collation;
    return true;
  }
  if (power > kEqual) return false;
  std::string op;
  if (at("NOT") && at_ + 1 < tokens_.size()) take("NOT", &op);
  if (take("ISNULL")) {
    *left = boolean(left->sql + " ISNULL");
  } else if (take("NOTNULL") || (!op.empty() && take("NULL"))) {
    *left = boolean(left->sql + " NOTNULL");
  } else if (take("IS")) {
    *left = is(scope, *left);
  } else if (take("BETWEEN", &op)) {
    *left = between(scope, *left, op);
  } else if (take("IN", &op)) {
    *left = in(scope, *left, op);
  } else if (take("LIKE", &op) || take("GLOB", &op) || take("REGEXP", &op) || take("MATCH", &op)) {
    std::string sql = plain(*left) + " " + op + " " + plain(expression(scope, kEqual + 1));
    if (take("ESCAPE", &sql)) sql += " " + plain(expression(scope, kEqual + 1));
    *left = boolean(std::move(sql));
  } else {
    return false;
  }
  return true;
}

Value Translator::expression(const Scope& scope, int power) {
  Value v;
  if (take("NOT")) {
    v = boolean("NOT " + truth(expression(scope, kNot)));
  } else {
    v = operand(scope);
  }
  while (infix(scope, power, &v)) {
  }
  return v;
}

}  // namespace ndb::sql
