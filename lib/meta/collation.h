// Character sets and collations by name, and what they mean for the definition of a column. store/collator.h compares.
//
// Text is UTF-8 everywhere: in rows, keys, files and programs. A character set only says which characters a column
// takes. So a latin1 character takes up to three bytes in a row, but one when a length is counted as MySQL counts it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/errors.h"

namespace ndb::meta {

struct Column;

enum class Charset : std::uint8_t { binary, latin1, ascii, utf8mb3, utf8mb4 };

// The numbers are stored, and each stands for one table of weights for ever.
enum class Collation : std::uint8_t {
  none = 0,  // no character set, or `binary`: bytes, compared as bytes
  latin1_swedish_ci,
  latin1_bin,
  ascii_general_ci,
  ascii_bin,
  utf8mb3_general_ci,
  utf8mb3_bin,
  utf8mb4_general_ci,
  utf8mb4_bin,
  utf8mb4_unicode_ci,
  utf8mb4_unicode_520_ci,
  utf8mb3_unicode_ci,
  utf8mb3_unicode_520_ci,
  latin1_general_ci,
  latin1_general_cs,
  utf8mb4_uca1400_ai_ci,  // from here on, they need kLevelWithUnicode14
  utf8mb3_uca1400_ai_ci,
  utf8mb4_uca1400_nopad_ai_ci,
  utf8mb4_uca1400_as_ci,  // from here on, they need feature level 11
  utf8mb4_uca1400_as_cs,
  utf8mb4_uca1400_nopad_as_ci,
  utf8mb4_uca1400_nopad_as_cs,
  utf8mb4_nopad_bin,
};
inline constexpr Collation kLastCollation = Collation::utf8mb4_nopad_bin;

constexpr bool follows_unicode_14(Collation c) {
  return c >= Collation::utf8mb4_uca1400_ai_ci && c != Collation::utf8mb4_nopad_bin;
}
constexpr bool is_sensitive(Collation c) { return c >= Collation::utf8mb4_uca1400_as_ci; }  // of feature level 11
constexpr bool is_recent(Collation c) { return c >= Collation::utf8mb4_uca1400_ai_ci; }     // of level 10 or later

const char* name_of(Charset s);
const char* name_of(Collation c);  // none is "binary"
Charset charset_of(Collation c);
Collation default_collation(Charset s);
Collation bin_collation(Charset s);  // what MySQL's attribute BINARY chooses: "VARCHAR(10) BINARY"
// Most bytes of a character as MySQL counts them, for the limits of keys and rows.
std::uint32_t bytes_per_character(Charset s);

// Names match in any letter case, and "utf8" means utf8mb3. A failure is bad_definition with a sentence.
Result<Charset> charset_named(std::string_view name);
struct FoundCollation {
  Collation collation = Collation::none;
  std::string warning{};  // not empty: the cluster lacks the collation, and this one is the nearest
};
Result<FoundCollation> collation_named(std::string_view name);
// By the number that MySQL gives it, as in NDB's backups.
Result<FoundCollation> collation_numbered(std::uint32_t number);

// Gives a CHAR, VARCHAR or TEXT column its collation, and the first two their length in characters. With
// Collation::none the length counts bytes. Other types stay as they are.
void set_collation(Column* c, Collation collation, std::uint32_t characters);
// The length that a definition shows: characters with a collation, else Column::length.
std::uint32_t declared_length(const Column& c);
// What is wrong with the collation and the length of a column, to follow the name of its type. Empty: nothing.
std::string wrong_collation(const Column& c);
// Bytes of a column, or of a prefix of it, as MySQL counts them in a key.
std::uint32_t counted_bytes(const Column& c, std::uint32_t prefix = 0);

}  // namespace ndb::meta
