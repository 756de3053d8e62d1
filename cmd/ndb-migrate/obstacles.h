// What would make a copy wrong, judged from facts that others have read. Each obstacle is a sentence with its remedy.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace ndb::migrate {

using Sentences = std::vector<std::string>;
using Settings = std::map<std::string, std::string>;  // a server's global variables

struct TableEngine {
  std::string table;
  std::string engine;
};

// What a report of ndb-size means for a move.
struct Survey {
  Sentences obstacles;
  Sentences notes;
  std::vector<std::string> roles;  // as GRANT names them
  std::vector<std::string> users;
};

bool is_cluster(const Settings& settings);
Sentences obstacles_in_settings(const Settings& source, const Settings& target, const std::string& database);
// The cluster's log lacks local tables, and the cluster takes only some engines for its own.
Sentences obstacles_in_engines(const std::vector<TableEngine>& tables, bool is_from_cluster);
bool has_snapshots(const TableEngine& table);
Survey read_survey(std::string_view report, bool is_from_cluster);

}  // namespace ndb::migrate
