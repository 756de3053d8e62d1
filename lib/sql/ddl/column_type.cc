#include "sql/ddl/column_type.h"

#include <limits>
#include <map>

#include "store/decimal.h"

namespace ndb::sql {

namespace {

using meta::Collation;
using meta::Type;

constexpr std::uint32_t kTinyBytes = 255, kSmallBytes = 65'535, kMediumBytes = 16'777'215;

struct NamedType {
  Type type;
  Type unsigned_type = type;
  std::uint32_t size_limit = 0;
  meta::Domain domain = meta::Domain::plain;
};

const std::map<std::string, NamedType>& named_types() {
  static const std::map<std::string, NamedType> all{
      {"tinyint", {Type::tinyint, Type::utinyint}},
      {"bool", {Type::tinyint}},
      {"smallint", {Type::smallint, Type::usmallint}},
      {"mediumint", {Type::mediumint, Type::umediumint}},
      {"int", {Type::integer, Type::uinteger}},
      {"bigint", {Type::bigint, Type::ubigint}},
      {"serial", {Type::ubigint}},
      {"float", {Type::float32}},
      {"double", {Type::float64}},
      {"decimal", {Type::decimal}},
      {"char", {Type::character}},
      {"varchar", {Type::varchar}},
      {"binary", {Type::binary}},
      {"varbinary", {Type::varbinary}},
      {"date", {Type::date}},
      {"time", {Type::time}},
      {"datetime", {Type::datetime}},
      {"timestamp", {Type::timestamp}},
      {"year", {Type::year}},
      {"bit", {Type::bit}},
      {"tinytext", {Type::text, Type::text, kTinyBytes}},
      {"tinyblob", {Type::blob, Type::blob, kTinyBytes}},
      {"text", {Type::text}},
      {"blob", {Type::blob}},
      {"mediumtext", {Type::text, Type::text, kMediumBytes}},
      {"mediumblob", {Type::blob, Type::blob, kMediumBytes}},
      {"longtext", {Type::text}},
      {"longblob", {Type::blob}},
      {"enum", {Type::varchar, Type::varchar, 0, meta::Domain::enumeration}},
      {"set", {Type::varchar, Type::varchar, 0, meta::Domain::set}},
      {"json", {Type::text, Type::text, 0, meta::Domain::json}},
  };
  return all;
}

// Takes the words of a type's name, and returns the name under which named_types() has it.
std::string take_type_name(TokenReader& w) {
  static const std::map<std::string, std::string> synonyms{
      {"boolean", "bool"},     {"integer", "int"},         {"int1", "tinyint"}, {"int2", "smallint"},
      {"int3", "mediumint"},   {"middleint", "mediumint"}, {"int4", "int"},     {"int8", "bigint"},
      {"float4", "float"},     {"float8", "double"},       {"real", "double"},  {"numeric", "decimal"},
      {"dec", "decimal"},      {"fixed", "decimal"},       {"nchar", "char"},   {"character", "char"},
      {"nvarchar", "varchar"}, {"long", "mediumtext"}};
  if (w.take({"LONG", "VARBINARY"})) return "mediumblob";
  if (w.take({"LONG", "VARCHAR"})) return "mediumtext";
  std::string name = lowered(unquoted(w.item()));
  if (synonyms.contains(name)) name = synonyms.at(name);
  if (name == "double") w.take("PRECISION");
  return name == "char" && w.take("VARYING") ? "varchar" : name;
}

bool is_spatial(std::string_view name) {
  if (name.starts_with("multi")) name.remove_prefix(5);
  return name.starts_with("geom") || name == "point" || name == "linestring" || name == "polygon";
}

bool begins_attribute(const TokenReader& w) {
  constexpr const char* kWords[] = {"PRIMARY", "NOT",        "NULL",       "DEFAULT", "UNIQUE",
                                    "CHECK",   "REFERENCES", "CONSTRAINT", "COLLATE", "AS"};
  return std::ranges::any_of(kWords, [&](const char* word) { return w.is(word); });
}

Failure wrong_type(const meta::Column& c, const std::string& why) {
  return bad_definition("column '" + c.name + "': " + why);
}

// The length is that of the longest value, in bytes.
Failure read_members(const std::string& group, meta::Column* c) {
  const bool set = c->domain == meta::Domain::set;
  const std::string list = inside(group);
  for (const std::string& item : TokenReader(list).list()) {
    const auto all = tokens(item);
    if (all.size() != 1 || (item[0] != '\'' && item[0] != '"'))
      return wrong_type(*c, fmt::format("write {}('one', 'two')", set ? "SET" : "ENUM"));
    std::string& member = c->members.emplace_back(unquoted(item));
    member.resize(member.find_last_not_of(' ') + 1);
    const auto bytes = static_cast<std::uint32_t>(member.size());
    c->length = std::max({1u, bytes, set ? c->length + bytes + (c->members.size() > 1) : c->length});
  }
  return {};
}

std::uint32_t size_for(std::uint64_t bytes) {
  for (const std::uint32_t size : {kTinyBytes, kSmallBytes, kMediumBytes}) {
    if (bytes <= size) return size;
  }
  return 0;
}

// A VARCHAR or VARBINARY that MySQL takes, but this cluster does not.
bool is_wider_than_a_row(const meta::Column& c) {
  if ((c.type != Type::varchar && c.type != Type::varbinary) || c.domain != meta::Domain::plain) return false;
  const std::uint64_t bytes = std::uint64_t{declared_length(c)} * bytes_per_character(charset_of(c.collation));
  return bytes > limits::kRowBytesMax && bytes <= kSmallBytes;
}

bool has_small_text(const meta::Table& t, const meta::Column& c) {
  return t.collation != Collation::none || c.collation != Collation::none;
}

std::string enclosed(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  return out + quote;
}

}  // namespace

Result<bool> CharsetClauses::take(TokenReader& w, DefinitionContext& context) {
  const bool charset = w.take("CHARSET") || w.take({"CHARACTER", "SET"}) || w.take({"CHAR", "SET"});
  if (!charset && !w.take("COLLATE")) return false;
  w.take("=");
  if (w.take("DEFAULT")) return true;
  const std::string name = w.name();
  if (charset && same_name(name, "none")) return none_ = true;
  if (charset) {
    const auto found = meta::charset_named(name);
    if (!found) return found.failure();
    charset_ = *found;
    return true;
  }
  const auto found = meta::collation_named(name);
  if (!found) return found.failure();
  context.warn(found->warning);
  collation_ = found->collation;
  return true;
}

Result<Collation> CharsetClauses::choose(Collation inherited) const {
  if (collation_ && (none_ || (charset_ && *charset_ != charset_of(*collation_)))) {
    return bad_definition(fmt::format("collation {} does not belong to character set {}", name_of(*collation_),
                                      none_ ? "NONE" : name_of(*charset_)));
  }
  if (collation_ || none_) return collation_.value_or(Collation::none);
  if (bin_) return bin_collation(charset_.value_or(charset_of(inherited)));
  return charset_ ? default_collation(*charset_) : inherited;
}

Failure TypeReader::read(TokenReader& w, DefinitionContext& context, meta::Column* c) {
  if (w.at_end() || begins_attribute(w)) return bad_definition("column '" + c->name + "' has no type");
  bool is_unsigned = false;
  const auto take_signs = [&] {
    for (bool zerofill; (zerofill = w.take("ZEROFILL")) || w.is("UNSIGNED") || w.is("SIGNED");) {
      if (zerofill) context.warn("column '" + c->name + "': ZEROFILL makes it UNSIGNED, but pads no output");
      if (zerofill || !w.take("SIGNED")) is_unsigned = zerofill || w.take("UNSIGNED");
    }
  };
  take_signs();
  if (w.take("NATIONAL") || w.is("NCHAR") || w.is("NVARCHAR")) charset_.set_charset(meta::Charset::utf8mb3);
  const std::string written = TokenReader(w).item(), name = take_type_name(w);
  const auto found = named_types().find(name);
  if (is_spatial(name)) return wrong_type(*c, "the SPATIAL type '" + written + "' is not supported by this cluster");
  if (found == named_types().end()) return wrong_type(*c, "'" + written + "' is not a type of this cluster");
  take_signs();
  const std::string group = w.is("(") ? w.item() : "";
  take_signs();
  c->type = is_unsigned ? found->second.unsigned_type : found->second.type;
  c->size_limit = found->second.size_limit;
  c->domain = found->second.domain;
  serial_ = name == "serial";
  const bool is_fraction = c->type == Type::decimal || c->type == Type::float32 || c->type == Type::float64;
  unsigned_fraction_ = is_unsigned && is_fraction;
  if (is_unsigned && !is_fraction && !is_integer(c->type) && c->type != Type::year)
    return wrong_type(*c, "only a number can be UNSIGNED");
  return name == "enum" || name == "set" ? read_members(group, c) : read_arguments(name, group, c);
}

Failure TypeReader::read_arguments(const std::string& name, const std::string& group, meta::Column* c) {
  std::vector<std::uint32_t> arguments;
  const std::string list = inside(group);
  for (const std::string& item : group.empty() ? std::vector<std::string>() : TokenReader(list).list()) {
    std::int64_t n = 0;
    if (!parse_number(item, &n) || n < 0 || n > UINT32_MAX || arguments.size() == 2)
      return wrong_type(*c, fmt::format("'{}{}' is not a type of this cluster", name, group));
    arguments.push_back(static_cast<std::uint32_t>(n));
  }
  const std::size_t n = arguments.size();
  arguments.resize(2);
  const Type t = c->type;
  if (t == Type::character || t == Type::binary || t == Type::bit || t == Type::varchar || t == Type::varbinary) {
    c->length = n > 0 ? arguments[0] : t != Type::varchar && t != Type::varbinary;
    if (c->length == 0 || n > 1) return wrong_type(*c, "'" + name + group + "' needs a length");
  } else if (t == Type::decimal) {
    if (n > 0 && (arguments[0] == 0 || arguments[0] > store::kDecimalDigitsMax || arguments[1] > arguments[0]))
      return wrong_type(*c, "a decimal has 1 to 65 digits, and no more than these after the point");
    c->precision = static_cast<std::uint8_t>(n > 0 ? arguments[0] : 10);
    c->scale = static_cast<std::uint8_t>(arguments[1]);
  } else if (t == Type::time || t == Type::datetime || t == Type::timestamp) {
    if (arguments[0] > 6) return wrong_type(*c, "at most 6 fractional digits");
    c->scale = static_cast<std::uint8_t>(arguments[0]);
  } else if (t == Type::float32 && n == 1 && arguments[0] > std::numeric_limits<float>::digits) {
    c->type = Type::float64;  // FLOAT(53) counts bits
  } else if (name == "text" || name == "blob") {
    long_length_ = arguments[0];
  } else if (c->size_limit == kMediumBytes) {
    plain_medium_ = arguments[0] != kMediumBytes;
  }
  return {};  // a display width, as in int(11), has no meaning here
}

Failure TypeReader::finish(const meta::Table& t, DefinitionContext& context, meta::Column* c) const {
  const auto collation = charset_.choose(t.collation);
  if (!collation) return wrong_type(*c, collation.failure().text);
  convert_column(*collation, charset_.given() ? charset_.binary() : context.binary, c);
  if (has_small_text(t, *c) && is_wider_than_a_row(*c)) {
    c->type = c->type == Type::varchar ? Type::text : Type::blob;
    c->length = c->characters = 0;
    c->size_limit = kSmallBytes;
    context.warn(fmt::format("column '{}' is longer than a row, so it becomes {}", c->name, defined_type(t, *c)));
  }
  if (plain_medium_ && c->collation == Collation::none) c->size_limit = 0;
  if (!long_length_) return {};
  const std::uint64_t bytes = *long_length_ * bytes_per_character(charset_of(c->collation));
  if (has_small_text(t, *c) || bytes == kSmallBytes) c->size_limit = size_for(bytes == 0 ? kSmallBytes : bytes);
  return {};
}

void convert_column(Collation collation, bool binary, meta::Column* c) {
  if (c->domain == meta::Domain::json) return;
  set_collation(c, collation, declared_length(*c));
  if (!binary || c->domain != meta::Domain::plain) return;
  if (c->type == Type::character) c->type = Type::binary;
  if (c->type == Type::varchar) c->type = Type::varbinary;
  if (c->type == Type::text) c->type = Type::blob;
}

Failure parse_type(const std::string& declared, meta::Column* c) {
  TokenReader w(declared);
  DefinitionContext unused;
  if (Failure f = TypeReader().read(w, unused, c)) return f;
  return w.at_end() && !has_details(*c) ? Failure{} : wrong_type(*c, "'" + declared + "' is not a stored type");
}

std::string declared_type(const meta::Column& c) {
  std::string name = meta::name_of(c.type);
  switch (c.type) {
    case Type::decimal:
      return fmt::format("decimal({},{})", c.precision, c.scale);
    case Type::character:
    case Type::varchar:
    case Type::binary:
    case Type::varbinary:
    case Type::bit:
      return fmt::format("{}({})", name, declared_length(c));
    case Type::time:
    case Type::datetime:
    case Type::timestamp:
      return c.scale == 0 ? name : fmt::format("{}({})", name, c.scale);
    default:
      return name;
  }
}

std::string defined_type(const meta::Table& t, const meta::Column& c) {
  if (c.domain != meta::Domain::plain) {
    std::string out = meta::kDomains[static_cast<int>(c.domain)];
    for (const std::string& member : c.members) out += (&member == &c.members.front() ? "(" : ",") + literal(member);
    return c.members.empty() ? out : out + ")";
  }
  std::string name = declared_type(c);
  if (!is_long(c.type)) return name;
  if (c.size_limit == kTinyBytes) return "tiny" + name;
  if (c.size_limit == kMediumBytes && c.collation != Collation::none) return "medium" + name;
  if (c.size_limit == kMediumBytes)
    return fmt::format("{}{}({})", has_small_text(t, c) ? "" : "medium", name, kMediumBytes);
  if (c.size_limit == 0) return has_small_text(t, c) ? "long" + name : name;
  return has_small_text(t, c) ? name : fmt::format("{}({})", name, c.size_limit);
}

std::string quoted(std::string_view name) { return enclosed(name, '"'); }
std::string literal(std::string_view text) { return enclosed(text, '\''); }

}  // namespace ndb::sql
