// What a MariaDB server does not tell directly about its objects.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connector/session.h"

namespace ndb::connector {

// SHOW CREATE TABLE prints '?' for a character of four bytes, and rounds a FLOAT.
struct UnclearDefault {
  std::string column;
  bool is_float = false;  // else it is a text with a '?'
  std::string shown;
};
std::vector<UnclearDefault> unclear_defaults(std::string_view definition);
// The true default. `table` is quoted. Nothing: the column is NOT NULL in an empty table, or out of reach.
std::optional<std::string> exact_default(Session& session, std::string_view table, const UnclearDefault& unclear);
// The same for the members of an ENUM or a SET.
std::vector<std::string> columns_with_unclear_members(std::string_view definition);
std::string exact_members(Session& session, std::string_view table, std::string_view column);

// Those of EVENT, SELECT, SHOW VIEW and TRIGGER that the account lacks on the whole database, in this order. Without
// them, a server silently leaves objects out of its lists.
std::vector<std::string> missing_rights(Session& session, std::string_view database);

}  // namespace ndb::connector
