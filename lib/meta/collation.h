// The collations that a text column can have. Each belongs to one character set. The numbers are stored.
#pragma once
#include <cstdint>

namespace ndb::meta {

enum class Collation : std::uint8_t {
  none = 0,  // no character set: bytes, compared as bytes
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
};
inline constexpr Collation kLastCollation = Collation::utf8mb4_unicode_520_ci;

}  // namespace ndb::meta
