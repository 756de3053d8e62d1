// What the parsers of CREATE TABLE and ALTER TABLE share while they read one statement.
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/text.h"
#include "meta/catalog.h"

namespace ndb::sql {

inline constexpr std::size_t kDefinitionBytesMax = std::size_t{1} << 20;  // of such a statement

// The most that a change may cost, as its ALGORITHM clause says.
enum class Algorithm : std::uint8_t { any, nocopy, instant };

struct DefinitionContext {
  // Given by the session:
  const meta::Catalog* catalog = nullptr;  // for CREATE TABLE .. LIKE
  meta::Database home{};                   // of a new table
  bool foreign_key_checks = true;
  // Found in the statement:
  bool binary = false;  // the table's character set is `binary`, which makes text columns binary ones
  Algorithm algorithm = Algorithm::any;
  std::optional<std::string> partition_key{};  // "(a, b)"
  std::vector<std::string> warnings{};

  void warn(std::string text) {
    if (!text.empty() && std::ranges::count(warnings, text) == 0) warnings.push_back(std::move(text));
  }
};

inline Failure bad_definition(std::string why) { return {Error::bad_definition, std::move(why)}; }

// For the value of ENCRYPTION or ENCRYPTED.
inline Failure check_encryption(const std::string& value) {
  if (same_name(value, "N") || same_name(value, "NO") || same_name(value, "DEFAULT")) return {};
  return bad_definition("only EncryptedFileSystem encrypts tables, and all of them; set it, and leave out this option");
}

}  // namespace ndb::sql
