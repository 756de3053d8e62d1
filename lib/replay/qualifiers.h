// Renames databases where the SQL of a view, trigger, routine or event names them, as in `shop.orders`. Pure.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/errors.h"
#include "compat/rewriter.h"

namespace ndb::restore {

inline constexpr std::size_t kRenamedSqlBytesMax = std::size_t{64} << 20;

// Keys and sets are in lower case.
struct Renaming {
  std::map<std::string, std::string> databases;  // old name -> new name
  // In `a.b`, `a` may also be a table or its alias. These tell the two meanings apart.
  std::set<std::pair<std::string, std::string>> members{};  // database, and a table or an object in it
  std::set<std::string> columns{};                          // of any table
};

// Refuses SQL that might still reach an old database afterwards. Literals and comments stay as they are.
Result<std::string> rename_qualifiers(std::string_view sql, const Renaming& renaming, const compat::Lexis& lexis);

}  // namespace ndb::restore
