#include "sql/ddl/column_definition.h"

#include <charconv>

#include "base/utf8.h"
#include "meta/declared.h"
#include "sql/number.h"
#include "sql/scratch.h"
#include "store/charset.h"
#include "store/domain.h"
#include "store/text.h"
#include "store/time_fraction.h"

namespace ndb::sql {

namespace {

Failure wrong_column(const meta::Column& c, const std::string& why) {
  return bad_definition("column '" + c.name + "': " + why);
}

// CURRENT_TIMESTAMP, its synonyms, and their precision. The column's type says how much of the time it keeps.
bool take_now(TokenReader& w) {
  if (!w.take("CURRENT_TIMESTAMP") && !w.take("NOW") && !w.take("LOCALTIME") && !w.take("LOCALTIMESTAMP")) return false;
  if (w.is("(")) w.item();
  return true;
}

// b'101', 0b101, x'1f' and 0x1f: bytes for a string column, else a number.
Failure set_bits_default(std::string digits, int base, meta::Column* c) {
  const bool is_string = (c->type >= meta::Type::character && c->type <= meta::Type::varbinary) || is_long(c->type);
  const std::size_t step = !is_string ? std::max<std::size_t>(digits.size(), 1) : base == 2 ? 8 : 2;
  if (digits.size() % step != 0) digits.insert(0, step - digits.size() % step, '0');
  std::string value = is_string ? "" : "0";
  for (const char* at = digits.data(); at < digits.data() + digits.size(); at += step) {
    std::uint64_t n = 0;
    const auto [end, error] = std::from_chars(at, at + step, n, base);
    if (error != std::errc{} || end != at + step) return wrong_column(*c, "its default is not a value of its type");
    if (is_string) value += static_cast<char>(n);
    if (!is_string) value = std::to_string(n);
  }
  if (!is_utf8(value)) return wrong_column(*c, "its default is not UTF-8, which that of a binary column must be, too");
  c->default_value = std::move(value);
  return {};
}

// SQLite replaces a constant expression by its value.
Failure set_calculated_default(const std::string& expression, meta::Column* c) {
  const auto w = words(expression);
  const bool constant = !w.empty() && std::ranges::all_of(w, [](const std::string& x) {
    const bool number = x.find_first_not_of("0123456789.E+-") == std::string::npos;
    return number || x[0] == '\'' || x == "NULL" || x == "TRUE" || x == "FALSE" || x == "(" || x == ")";
  });
  if (!constant) return wrong_column(*c, "the default '" + expression + "' is not a constant");
  std::optional<std::string> value;
  if (!Scratch().query("SELECT " + expression, [&](sqlite3_stmt* s) {
        if (sqlite3_column_type(s, 0) != SQLITE_NULL) value = text(s, 0);
      })) {
    return wrong_column(*c, "the default '" + expression + "' cannot be read");
  }
  // SQLite would round a long number.
  std::string digits = expression;
  std::erase_if(digits, [](char x) { return x == '(' || x == ')' || x == ' '; });
  if (digits.starts_with('+')) digits.erase(0, 1);
  const auto parsed = Number::parse(digits);
  if (parsed && c->type == meta::Type::decimal && digits.find_first_of("eE") != std::string::npos)
    digits = parsed->text(0);
  const bool real = parsed && c->type == meta::Type::float64;
  const bool number = real || digits.find_first_not_of("0123456789.", digits.starts_with('-')) == std::string::npos;
  c->default_value = number && value && value->find('.') != std::string::npos ? digits : value;
  return {};
}

// Reads a default that needs no calculation. Nothing: it is none.
std::optional<Failure> read_simple_default(TokenReader& w, meta::Column* c) {
  if (w.at_end()) return {};
  if (take_now(w)) return c->now_by_default = true, Failure{};
  if (const bool date = w.take("CURRENT_DATE") || w.take("CURDATE"); date || w.take("CURRENT_TIME")) {
    if (w.is("(")) w.item();
    c->now_by_default = true;
    if (c->type == (date ? meta::Type::date : meta::Type::time)) return Failure{};
    return wrong_column(
        *c, fmt::format("CURRENT_{} does not have its type; write CURRENT_TIMESTAMP", date ? "DATE" : "TIME"));
  }
  if (w.take("NULL")) return Failure{};
  if (w.take("B")) return set_bits_default(unquoted(w.item()), 2, c);
  if (w.is("N") || w.peek().text.starts_with('_')) w.item();  // N'text', _utf8mb4'text'
  if (w.at_end()) return {};
  const Token first = w.peek();
  const std::string head = lowered(std::string(first.text.substr(0, 2)));
  if (head == "x'") return set_bits_default(unquoted(w.item().substr(1)), 16, c);
  if (head == "0x") return set_bits_default(w.item().substr(2), 16, c);
  if (first.text == "0" && first.text.end() == w.peek(1).text.begin() && w.peek(1).text.starts_with('b'))
    return w.item(), set_bits_default(w.item().substr(1), 2, c);
  if (first.kind != Token::Kind::string && !first.text.starts_with('"')) return {};
  c->default_value = unquoted(w.item());
  return Failure{};
}

class ColumnReader {
 public:
  ColumnReader(const std::string& definition, DefinitionContext& context) : w_(definition), context_(context) {}
  Result<ColumnDefinition> read(const meta::Table& t);

 private:
  Failure attribute();
  bool constraint();
  bool storage();
  void make_serial() {
    c_.nullable = false;
    c_.auto_increment = true;
    result_.constraints.push_back("UNIQUE (" + quoted(c_.name) + ")");
  }

  TokenReader w_;
  DefinitionContext& context_;
  TypeReader type_;
  ColumnDefinition result_;
  meta::Column& c_ = result_.column;
};

constexpr std::string_view kUnsignedSuffix = "_unsigned";

Result<ColumnDefinition> ColumnReader::read(const meta::Table& t) {
  if (w_.at_end() || w_.peek().kind > Token::Kind::string)
    return bad_definition("syntax error: '" + w_.rest() + "' is neither a column nor a constraint");
  c_.name = unquoted(w_.item());
  if (Failure f = type_.read(w_, context_, &c_)) return f;
  if (type_.serial()) make_serial();
  if (type_.unsigned_fraction()) {
    result_.constraints.push_back(
        fmt::format("CONSTRAINT {} CHECK ({} >= 0)", quoted(c_.name + std::string(kUnsignedSuffix)), quoted(c_.name)));
  }
  while (!w_.at_end()) {
    if (Failure f = attribute()) return f;
  }
  if (Failure f = type_.finish(t, context_, &c_)) return f;
  if (Failure f = settle_column(&c_)) return f;
  return result_;
}

Failure ColumnReader::attribute() {
  const auto charset = type_.charset().take(w_, context_);
  if (!charset) return wrong_column(c_, charset.failure().text);
  if (*charset || constraint() || storage()) return {};
  if (w_.take("DEFAULT")) return read_default(w_, &c_);
  if (w_.take({"NOT", "NULL"})) {
    c_.nullable = false;
  } else if (w_.take("AUTO_INCREMENT") || w_.take("AUTOINCREMENT")) {
    c_.auto_increment = true;
  } else if (w_.take({"SERIAL", "DEFAULT", "VALUE"})) {
    make_serial();
  } else if (w_.take({"ON", "UPDATE"})) {
    c_.now_on_update = take_now(w_);
    if (!c_.now_on_update) return wrong_column(c_, "ON UPDATE takes only CURRENT_TIMESTAMP");
  } else if (w_.take("COMMENT")) {
    if (!w_.is_string()) return wrong_column(c_, "write COMMENT 'text'");
    c_.comment = unquoted(w_.item());
  } else if (w_.take("BINARY")) {
    type_.charset().set_bin();
  } else if (w_.take("ASCII")) {
    type_.charset().set_charset(meta::Charset::latin1);
  } else if (w_.is("GENERATED") || w_.is("AS")) {
    return wrong_column(c_, "GENERATED columns are not supported by this cluster");
  } else if (!w_.take("NULL") && !w_.take("VISIBLE")) {
    return wrong_column(c_, "'" + w_.rest() + "' is not supported by this cluster");
  }
  return {};
}

bool ColumnReader::constraint() {
  const bool named = w_.take("CONSTRAINT");
  std::string clause = named && !w_.is("CHECK") ? "CONSTRAINT " + w_.item() : "";
  const std::string column = " (" + quoted(c_.name) + ")";
  if (w_.take({"PRIMARY", "KEY"}) || w_.take("KEY")) {
    if (!w_.take("ASC")) w_.take("DESC");
    clause = "PRIMARY KEY" + column;
  } else if (w_.take("UNIQUE")) {
    w_.take("KEY");
    clause += " UNIQUE" + column;
  } else if (w_.take("CHECK")) {
    clause += " CHECK " + w_.item();
    if (w_.take({"NOT", "ENFORCED"})) clause += " NOT ENFORCED";
    w_.take("ENFORCED");
  } else if (w_.take("REFERENCES")) {
    clause += " FOREIGN KEY" + column + " REFERENCES " + quoted(w_.name());
    if (w_.is("(")) clause += w_.item();
    while (w_.take("ON")) {
      clause += " ON " + w_.item();
      for (int words = w_.is("SET") || w_.is("NO") ? 2 : 1; words > 0; words--) clause += " " + w_.item();
    }
  } else {
    return named;
  }
  result_.constraints.push_back(std::move(clause));
  return true;
}

bool ColumnReader::storage() {
  const auto says = [&](const char* where) {
    return w_.take({"STORAGE", where}) || w_.take({"`STORAGE`", "=", where});
  };
  if (says("DISK") || says("D")) return c_.storage = meta::Storage::disk, true;  // MariaDB may print the letter
  if (says("MEMORY") || says("M")) return c_.storage = meta::Storage::memory, true;
  if (says("DEFAULT")) return true;
  if (!w_.take("COLUMN_FORMAT")) return false;
  w_.item();
  context_.warn("COLUMN_FORMAT has no effect");
  return true;
}

}  // namespace

Result<ColumnDefinition> parse_column(const std::string& definition, const meta::Table& t, DefinitionContext& context) {
  if (Failure f = meta::check_column_name(TokenReader(definition).name())) return f;
  return ColumnReader(definition, context).read(t);
}

void drop_unsigned_check(std::uint16_t column, meta::Table* t) {
  std::erase_if(t->checks, [&](const meta::Check& check) {
    return check.name.ends_with(kUnsignedSuffix) && check.expression.ends_with(" >= 0") &&
           check.columns == std::vector{column};
  });
}

Failure read_default(TokenReader& w, meta::Column* c) {
  c->default_value.reset();
  c->now_by_default = false;
  if (const auto simple = read_simple_default(w, c)) return *simple;
  std::string expression = w.is("-") || w.is("+") ? w.item() : "";
  const bool call = !w.at_end() && w.peek().kind == Token::Kind::word && w.peek(1).text == "(";
  expression += w.item();
  if (call) expression += w.item();
  const std::string inner = inside(expression);
  TokenReader enclosed(inner);
  if (const auto simple = read_simple_default(enclosed, c); simple && enclosed.at_end()) return *simple;
  c->now_by_default = false;
  return set_calculated_default(expression, c);
}

Failure settle_column(meta::Column* c) {
  const auto fits = [&](Bytes text) {
    return c->collation == meta::Collation::none || store::stored_text(*c, &text) == Error::ok;
  };
  if (!std::ranges::all_of(c->members, fits))
    return wrong_column(*c, "its character set lacks a character of a member");
  if (const std::string twice = store::repeated_member(*c); !twice.empty())
    return wrong_column(*c, "it has the member " + twice + " twice");
  if (!c->default_value) return {};
  const bool dated = c->type == meta::Type::date || c->type == meta::Type::datetime || c->type == meta::Type::timestamp;
  if (dated && *c->default_value == "0")
    c->default_value = c->type == meta::Type::date ? "0000-00-00" : "0000-00-00 00:00:00";
  store::Value v;
  std::string scratch;
  c->default_value = std::string(store::cut_fraction(*c, *c->default_value, &scratch));
  if (store::value_from_text(*c, *c->default_value, &v, &scratch) != Error::ok || !fits(v.bytes))
    return wrong_column(*c, "its default " + literal(*c->default_value) + " is not a value of its type");
  if (c->domain != meta::Domain::plain) c->default_value = std::string(v.bytes);
  return {};
}

}  // namespace ndb::sql
