// Functions: those that are exact themselves, those that take text, and the others, which are refused.
#include <algorithm>

#include "sql/translator.h"

namespace ndb::sql {

using Form = Value::Form;

namespace {

bool among(const std::string& name, std::initializer_list<std::string_view> names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool gives_its_arguments(const std::string& name) {
  return among(name, {"min", "max", "coalesce", "ifnull", "nullif", "iif", "lag", "lead", "first_value", "last_value",
                      "nth_value", "likely", "unlikely", "likelihood"});
}
bool calculates(const std::string& name) { return among(name, {"sum", "total", "avg", "abs", "round"}); }
bool gives_integer(const std::string& name) {
  return among(name, {"count", "length", "instr", "unicode", "row_number", "rank", "dense_rank", "ntile", "unixepoch",
                      "changes", "total_changes"});
}
bool gives_text(const std::string& name) {
  return among(name, {"lower",        "upper", "substr", "substring", "trim",     "ltrim",      "rtrim",
                      "replace",      "hex",   "quote",  "typeof",    "char",     "printf",     "format",
                      "group_concat", "date",  "time",   "datetime",  "strftime", "sec_to_time"});
}
// Beside those above: what SQLite calculates from the text is right.
bool takes_text(const std::string& name) {
  return gives_integer(name) || gives_text(name) || name.rfind("json", 0) == 0 ||
         among(name, {"like", "glob", "time_to_sec", "julianday", "soundex", "likelihood"});
}

// printf('%s') takes an exact value as it is printed; %d and %f would round it.
bool formats_as_text(const std::string& format, std::size_t argument) {
  std::size_t n = 0;
  for (std::size_t i = 0; i < format.size(); i++) {
    if (format[i] != '%') continue;
    i = format.find_first_not_of("0123456789.-+ ,!", i + 1);
    if (i == std::string::npos || format[i] == '*') return false;
    if (format[i] != '%' && ++n == argument) return format[i] == 's' || format[i] == 'q' || format[i] == 'Q';
  }
  return true;
}

// The arguments between which a function that gives one of them chooses.
std::vector<const Value*> choices(const std::string& name, const std::vector<Value>& arguments) {
  const bool many = among(name, {"min", "max", "coalesce", "ifnull", "nullif", "iif"});
  std::vector<const Value*> chosen;
  for (std::size_t i = name == "iif" ? 1 : 0; i < arguments.size(); i++) {
    if (many || i == 0 || (i == 2 && among(name, {"lag", "lead"}))) chosen.push_back(&arguments[i]);
  }
  return chosen;
}

Kind spelled_by(const std::string& name) {
  return name == "date" ? Kind::date : name == "time" ? Kind::time : name == "datetime" ? Kind::datetime : Kind::any;
}

std::string number(int n) { return std::to_string(n); }

}  // namespace

// FILTER (WHERE ..) OVER ..
std::string Translator::over(const Scope& scope) {
  std::string out;
  if (at("FILTER") && at("(", 1)) {
    at_ += 2;
    expect("WHERE");
    out = " FILTER (WHERE " + truth(expression(scope)) + ")";
    expect(")");
  }
  if (at("OVER") && take("OVER", &out)) {
    if (at("("))
      window(scope, &out);
    else
      copy(&out);
  }
  return out;
}

Value Translator::function(const Scope& scope, const std::string& written) {
  const std::string name = lowered(written);
  std::string distinct;
  if (!take("ALL") && take("DISTINCT")) distinct = "DISTINCT ";
  const bool star = take("*");
  std::vector<Value> arguments;
  while (!at_end() && !at(")")) {
    arguments.push_back(expression(scope));
    take(",");
  }
  expect(")");
  const std::string behind = over(scope);
  const bool text_will_do = takes_text(name) || (gives_its_arguments(name) && !among(name, {"min", "max", "nullif"}));
  if (!text_will_do && std::ranges::any_of(arguments, &ValueType::mixed, &Value::type)) refuse(kMixed);
  const bool exact = std::any_of(arguments.begin(), arguments.end(), [](const Value& v) { return v.type.exact(); });
  if (exact && (gives_its_arguments(name) || calculates(name)))
    return exact_function(name, arguments, distinct, behind);
  std::string sql = written + "(" + distinct + (star ? "*" : "");
  for (std::size_t i = 0; i < arguments.size(); i++) {
    const Value& v = arguments[i];
    const bool formatted = name == "printf" || name == "format";
    if (v.type.mixed && formatted && i > 0 && !formats_as_text(arguments[0].literal, i)) refuse(kMixed);
    const bool harmless = takes_text(name) || (name == "sign" && v.type.number());
    if (v.type.exact() && (!harmless || (formatted && i > 0 && !formats_as_text(arguments[0].literal, i)))) {
      refuse("'" + name + "' would round a " + std::string(name_of(v.type.kind)) + " to 15 digits: write " + name +
             (v.type.number()     ? "(CAST(.. AS REAL))"
              : v.type.calendar() ? "(unixepoch(..))"
                                  : "(CAST(time_to_sec(..) AS REAL))") +
             " if that will do" + (formatted ? ", or %s with round(.., digits)" : ""));
    }
    sql += (i ? ", " : "") + (name == "count" ? v.sql : name == "iif" && i == 0 ? truth(v) : plain(v));
  }
  if (name == "sec_to_time" && arguments.size() == 1 && (!exact || arguments[0].type.number()))
    return {"ndb_round(" + as(arguments[0], {Kind::decimal}) + ", 6)", {Kind::time}};
  if (name == "time_to_sec" && arguments.size() == 1 && arguments[0].type.kind == Kind::time) {  // of any length
    const Value seconds{arguments[0].sql, {Kind::decimal, arguments[0].type.digits}};
    return seconds.type.digits > 0 ? seconds : Value{"+ CAST(" + plain(seconds) + " AS NUMERIC)", {}};
  }
  ValueType t{gives_integer(name) ? Kind::integer : gives_text(name) ? Kind::text : Kind::any};
  if (gives_its_arguments(name) && !arguments.empty())
    t = name == "nullif" ? arguments[0].type : combined(choices(name, arguments));
  const bool of_integer = arguments.size() == 1 && arguments[0].type.kind == Kind::integer;
  if ((of_integer && among(name, {"sum", "abs"})) || among(name, {"sign", "random"})) t = {Kind::integer};
  Value result{.sql = sql + ")" + behind, .type = t, .spells = spelled_by(name)};
  if (among(name, {"iif", "coalesce", "ifnull"}) && all_numbers(choices(name, arguments))) {
    for (std::size_t i = 0; i < arguments.size(); i++) {
      const bool condition = name == "iif" && i == 0;
      result.as_decimal += (i ? ", " : name + "(") + (condition ? arguments[i].sql : as(arguments[i], {Kind::decimal}));
    }
    result.as_decimal += ")";
  }
  return result;
}

Value Translator::exact_function(const std::string& name, std::vector<Value>& arguments, const std::string& distinct,
                                 const std::string& behind) {
  Value& x = arguments[0];
  ValueType t = x.type;
  if (calculates(name)) {
    if (t.calendar() && name != "avg")
      refuse("'" + name + "' of a " + std::string(name_of(t.kind)) + " has no meaning: write unixepoch(..)");
    if (name == "round" && arguments.size() > 1) {
      const int digits = std::atoi(arguments[1].literal.c_str());
      return {"ndb_round(" + as(x, {Kind::decimal}) + ", " + plain(arguments[1]) + ")",
              {t.kind == Kind::time ? t.kind : Kind::decimal,
               std::clamp(digits, 0, t.kind == Kind::time ? 6 : Number::kDigits)}};
    }
    if (name == "round") return {"ndb_round(" + x.sql + ", 0)", {t.kind, 0}};
    if (name == "abs") return {"ndb_abs(" + x.sql + ")", t};
    const std::string sum = "ndb_sum(" + distinct + x.sql + ")" + behind;
    if (name == "sum") return {sum, t};
    if (name == "total") return {"coalesce(" + sum + ", x'80')", t};
    t = {t.number() ? Kind::decimal : t.kind, t.number() ? std::min(t.digits + 4, Number::kDigits) : t.digits};
    const std::string count =
        "ndb_exact(count(" + distinct + x.sql + ")" + behind + ", " + number(static_cast<int>(Kind::whole)) + ")";
    return {"ndb_divide(" + sum + ", " + count + ", " + number(t.digits) + ")", t};
  }
  const std::vector<const Value*> chosen = choices(name, arguments);
  t = combined(chosen);
  if (name == "nullif" || (among(name, {"min", "max"}) && !t.exact())) t = compared(chosen);
  std::string sql = name + "(" + distinct;
  for (std::size_t i = 0; i < arguments.size(); i++) {
    const Value& v = arguments[i];
    const bool is_chosen = std::find(chosen.begin(), chosen.end(), &v) != chosen.end();
    sql += (i ? ", " : "") + (is_chosen ? as(v, t) : name == "iif" ? truth(v) : plain(v));
  }
  return {sql + ")" + behind, t};
}

}  // namespace ndb::sql
