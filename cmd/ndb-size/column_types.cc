#include "column_types.h"

#include <algorithm>
#include <map>

#include "create_statement.h"

namespace ndb::sizing {
namespace {

using meta::Collation;
using meta::Type;

struct FixedType {
  Type type;
  std::uint32_t length = 0;
};

const std::map<std::string_view, FixedType> kFixedTypes = {
    {"tinyint", {Type::tinyint}},   {"smallint", {Type::smallint}},   {"mediumint", {Type::mediumint}},
    {"int", {Type::integer}},       {"bigint", {Type::bigint}},       {"float", {Type::float32}},
    {"double", {Type::float64}},    {"decimal", {Type::decimal}},     {"bit", {Type::bit}},
    {"year", {Type::year}},         {"date", {Type::date}},           {"time", {Type::time}},
    {"datetime", {Type::datetime}}, {"timestamp", {Type::timestamp}}, {"inet4", {Type::binary, 4}},
    {"inet6", {Type::binary, 16}},  {"uuid", {Type::binary, 16}}};

void set_fixed_type(const SourceColumn& source, FixedType fixed, meta::Column* c) {
  c->type = fixed.type;
  c->length = fixed.type == Type::bit ? source.precision : fixed.length;
  if (fixed.type == Type::decimal) c->precision = source.precision;
  if (fixed.type != Type::float32 && fixed.type != Type::float64) c->scale = source.scale;
}

Collation stored_collation(const SourceColumn& source) {
  if (source.collation.empty()) return Collation::none;
  return meta::collation_named(source.collation).value_or({Collation::utf8mb4_bin}).collation;
}

std::uint64_t longest_text(const SourceColumn& source) {
  if (!source.has_members()) return source.characters;
  const std::vector<std::size_t> members = member_bytes(source.full_type);
  if (members.empty()) return 0;
  if (source.type == "enum") return std::ranges::max(members);
  return std::ranges::fold_left(members, members.size() - 1, std::plus());  // with the commas
}

bool is_stored_like_text(const SourceColumn& source, bool is_indexed) {
  if (source.has_members())
    return longest_text(source) > limits::kRowBytesMax / bytes_per_character(meta::Charset::utf8mb4);
  if (source.type == "char" || source.type == "binary") return false;
  // The engine does this to as many VARCHAR columns as the row needs. Their values take the same bytes either way.
  if (source.type == "varchar" || source.type == "varbinary") return !is_indexed || source.bytes > limits::kRowBytesMax;
  return true;  // TEXT, BLOB and geometry
}

void set_string_type(const SourceColumn& source, bool is_indexed, meta::Column* c) {
  const Collation collation = stored_collation(source);
  if (is_stored_like_text(source, is_indexed)) {
    c->type = collation == Collation::none ? Type::blob : Type::text;
    c->collation = collation;
    return;
  }
  const auto length = static_cast<std::uint32_t>(std::max<std::uint64_t>(longest_text(source), 1));
  if (source.collation.empty()) {
    c->type = source.type == "binary" ? Type::binary : Type::varbinary;
    c->length = length;
    return;
  }
  c->type = source.type == "char" ? Type::character : Type::varchar;
  set_collation(c, collation, length);
}

}  // namespace

meta::Column cluster_column(const SourceColumn& source, bool is_indexed) {
  meta::Column c{.name = source.name, .nullable = source.nullable};
  if (const auto fixed = kFixedTypes.find(source.type); fixed != kFixedTypes.end()) {
    set_fixed_type(source, fixed->second, &c);
  } else {
    set_string_type(source, is_indexed, &c);
  }
  return c;
}

bool lacks_collation(const SourceColumn& source) {
  if (source.collation.empty() || source.has_members()) return false;
  return !meta::collation_named(source.collation).ok();
}

}  // namespace ndb::sizing
