#include "meta/collation.h"

#include <algorithm>

#include "base/text.h"
#include "meta/table.h"

namespace ndb::meta {
namespace {

struct CharsetFacts {
  const char* name;
  std::uint32_t counted, stored;  // most bytes of a character in MySQL, and as UTF-8
  Collation by_default, bin;
};
constexpr CharsetFacts kCharsets[] = {
    {"binary", 1, 1, Collation::none, Collation::none},
    {"latin1", 1, 3, Collation::latin1_swedish_ci, Collation::latin1_bin},
    {"ascii", 1, 1, Collation::ascii_general_ci, Collation::ascii_bin},
    {"utf8mb3", 3, 3, Collation::utf8mb3_general_ci, Collation::utf8mb3_bin},
    {"utf8mb4", 4, 4, Collation::utf8mb4_general_ci, Collation::utf8mb4_bin},
};

struct CollationFacts {
  const char* name;
  Charset charset;
  std::uint32_t number;  // in MySQL; 0: it has none
};
constexpr CollationFacts kCollations[] = {
    {"binary", Charset::binary, 63},
    {"latin1_swedish_ci", Charset::latin1, 8},
    {"latin1_bin", Charset::latin1, 47},
    {"ascii_general_ci", Charset::ascii, 11},
    {"ascii_bin", Charset::ascii, 65},
    {"utf8mb3_general_ci", Charset::utf8mb3, 33},
    {"utf8mb3_bin", Charset::utf8mb3, 83},
    {"utf8mb4_general_ci", Charset::utf8mb4, 45},
    {"utf8mb4_bin", Charset::utf8mb4, 46},
    {"utf8mb4_unicode_ci", Charset::utf8mb4, 224},
    {"utf8mb4_unicode_520_ci", Charset::utf8mb4, 246},
    {"utf8mb3_unicode_ci", Charset::utf8mb3, 192},
    {"utf8mb3_unicode_520_ci", Charset::utf8mb3, 214},
    {"latin1_general_ci", Charset::latin1, 48},
    {"latin1_general_cs", Charset::latin1, 49},
    {"utf8mb4_uca1400_ai_ci", Charset::utf8mb4, 0},
    {"utf8mb3_uca1400_ai_ci", Charset::utf8mb3, 0},
    {"utf8mb4_uca1400_nopad_ai_ci", Charset::utf8mb4, 0},
    {"utf8mb4_uca1400_as_ci", Charset::utf8mb4, 0},
    {"utf8mb4_uca1400_as_cs", Charset::utf8mb4, 0},
    {"utf8mb4_uca1400_nopad_as_ci", Charset::utf8mb4, 0},
    {"utf8mb4_uca1400_nopad_as_cs", Charset::utf8mb4, 0},
    {"utf8mb4_nopad_bin", Charset::utf8mb4, 0},
};
static_assert(std::size(kCollations) == static_cast<std::size_t>(kLastCollation) + 1);

// The default of MySQL 8, and its variants without rules of a language.
struct Substitute {
  const char* name;
  std::uint32_t number;  // in MySQL; 0: it has none
  Collation nearest;
  const char* difference;
};
constexpr Substitute kSubstitutes[] = {
    {"utf8mb4_0900_ai_ci", 255, Collation::utf8mb4_uca1400_nopad_ai_ci, "follows Unicode 14"},
    {"utf8mb4_0900_as_ci", 305, Collation::utf8mb4_uca1400_nopad_as_ci, "follows Unicode 14"},
    {"utf8mb4_0900_as_cs", 278, Collation::utf8mb4_uca1400_nopad_as_cs, "follows Unicode 14"},
    {"utf8mb4_0900_bin", 309, Collation::utf8mb4_nopad_bin, "differs only in its name"},
};

const CharsetFacts& facts_of(Charset s) { return kCharsets[static_cast<std::size_t>(s)]; }

template <class Matches>
std::optional<FoundCollation> find_collation(Matches matches) {
  for (std::size_t i = 0; i < std::size(kCollations); i++) {
    if (matches(kCollations[i])) return FoundCollation{static_cast<Collation>(i)};
  }
  for (const Substitute& s : kSubstitutes) {
    if (!matches(s)) continue;
    return FoundCollation{s.nearest, fmt::format("collation {} is replaced by the nearest one, {}, which {}", s.name,
                                                 name_of(s.nearest), s.difference)};
  }
  return std::nullopt;
}

bool is_short_text(Type t) { return t == Type::character || t == Type::varchar; }

std::uint32_t packed_digit_bytes(int digits) {
  return static_cast<std::uint32_t>(digits / 9 * 4 + (digits % 9 + 1) / 2);
}

// A row has room for kRowBytesMax bytes, whatever its columns could take.
std::uint32_t room_for(Collation c, std::uint64_t characters) {
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(characters * facts_of(charset_of(c)).stored, limits::kRowBytesMax));
}

}  // namespace

const char* name_of(Charset s) { return facts_of(s).name; }
const char* name_of(Collation c) { return kCollations[static_cast<std::size_t>(c)].name; }
Charset charset_of(Collation c) { return kCollations[static_cast<std::size_t>(c)].charset; }
Collation default_collation(Charset s) { return facts_of(s).by_default; }
Collation bin_collation(Charset s) { return facts_of(s).bin; }
std::uint32_t bytes_per_character(Charset s) { return facts_of(s).counted; }

Result<Charset> charset_named(std::string_view name) {
  if (same_name(name, "utf8")) return Charset::utf8mb3;
  for (std::size_t i = 0; i < std::size(kCharsets); i++) {
    if (same_name(name, kCharsets[i].name)) return static_cast<Charset>(i);
  }
  return {Error::bad_definition,
          fmt::format("character set \"{}\" is unknown; use utf8mb4, utf8mb3, latin1, ascii or binary", name)};
}

Result<FoundCollation> collation_named(std::string_view name) {
  std::string full = lowered(std::string(name));
  if (full.starts_with("utf8_")) full.insert(4, "mb3");
  if (auto found = find_collation([&](const auto& c) { return full == c.name; })) return *found;
  Charset charset = Charset::utf8mb4;
  if (auto named = charset_named(std::string_view(full).substr(0, full.find('_')))) charset = *named;
  std::string known;
  for (const CollationFacts& c : kCollations) {
    if (c.charset == charset) known.append(known.empty() ? "" : ", ").append(c.name);
  }
  return {Error::bad_definition, fmt::format("collation \"{}\" is unknown; {} has {}", name, name_of(charset), known)};
}

Result<FoundCollation> collation_numbered(std::uint32_t number) {
  if (auto found = find_collation([&](const auto& c) { return number != 0 && c.number == number; })) return *found;
  return {Error::bad_definition, fmt::format("collation number {} is unknown", number)};
}

void set_collation(Column* c, Collation collation, std::uint32_t characters) {
  if (c->type == Type::text) c->collation = collation;
  if (!is_short_text(c->type)) return;
  c->collation = collation;
  c->characters = collation == Collation::none ? 0 : characters;
  c->length = collation == Collation::none ? characters : room_for(collation, characters);
}

std::uint32_t declared_length(const Column& c) { return c.characters != 0 ? c.characters : c.length; }

std::string wrong_collation(const Column& c) {
  if (c.collation == Collation::none || !is_short_text(c.type)) {
    if (c.collation != Collation::none && c.type != Type::text) return "takes no character set";
    return c.characters == 0 ? "" : "takes no length in characters";
  }
  const Charset charset = charset_of(c.collation);
  const std::uint32_t most = c.type == Type::character ? 255 : limits::kRowBytesMax / bytes_per_character(charset);
  if (c.characters < 1 || c.characters > most)
    return fmt::format("takes a length of 1 to {} characters in {}", most, name_of(charset));
  return c.length == room_for(c.collation, c.characters) ? "" : "has a length in bytes that its characters do not have";
}

std::uint32_t counted_bytes(const Column& c, std::uint32_t prefix) {
  const std::uint32_t per_character = bytes_per_character(charset_of(c.collation)), fraction = (c.scale + 1u) / 2;
  if (prefix != 0) return prefix * per_character;
  switch (c.type) {
    case Type::character:
    case Type::varchar:
    case Type::binary:
    case Type::varbinary:
      return declared_length(c) * per_character;
    case Type::year:
      return 1;
    case Type::mediumint:
    case Type::umediumint:
    case Type::date:
      return 3;
    case Type::time:
      return 3 + fraction;
    case Type::timestamp:
      return 4 + fraction;
    case Type::datetime:
      return 5 + fraction;
    case Type::decimal:
      return packed_digit_bytes(c.precision - c.scale) + packed_digit_bytes(c.scale);
    default:
      return bytes_max(c);
  }
}

}  // namespace ndb::meta
