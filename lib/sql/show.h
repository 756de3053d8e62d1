// SHOW TABLES, SHOW CREATE TABLE, SHOW INDEX and DESCRIBE, as users of MySQL know them, and PRAGMA index_list,
// index_info and index_xinfo, as users of SQLite do.
#pragma once
#include <optional>

#include "sql/session.h"

namespace ndb::sql {

// Nothing: another kind of statement. `current`: the session's database.
std::optional<Failure> show(client::Cluster& cluster, const std::string& statement, Sink& sink,
                            std::string_view current = {});
void show_warnings(const std::vector<std::string>& warnings, Sink& sink);
void show_row(const std::vector<std::pair<std::string, std::string>>& named, Sink& sink);

}  // namespace ndb::sql
