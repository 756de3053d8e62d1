// NDB's statements that change no definition: ALTER TABLE .. REORGANIZE PARTITION, and OPTIMIZE TABLE.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::sql {

struct Maintenance {
  enum class Kind : std::uint8_t { reorganise, optimise } kind = Kind::reorganise;
  std::vector<std::string> tables;
  std::vector<std::string> warnings{};
};

// Nothing: it is another statement. `first_word` is in upper case.
Result<std::optional<Maintenance>> parse_maintenance(const std::string& statement, const std::string& first_word);

}  // namespace ndb::sql
