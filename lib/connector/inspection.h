// What a MariaDB server does not tell directly about its objects.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connector/session.h"

namespace ndb::connector {

// SHOW CREATE TABLE prints '?' for a character of four bytes. These are the columns whose defaults have a '?' there.
std::vector<std::string> unclear_defaults(std::string_view definition);
// The true default of such a column. `table` is quoted. Nothing: it is NOT NULL in an empty table, or out of reach.
std::optional<std::string> exact_default(Session& session, std::string_view table, std::string_view column);

// Those of EVENT, SELECT, SHOW VIEW and TRIGGER that the account lacks on the whole database, in this order. Without
// them, a server silently leaves objects out of its lists.
std::vector<std::string> missing_rights(Session& session, std::string_view database);

}  // namespace ndb::connector
