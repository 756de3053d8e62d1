// The backups that the cluster lists.
#pragma once
#include <optional>
#include <set>

#include "admin/client.h"

namespace ndb::admin {

struct BackupRow {
  std::uint64_t id = 0, epoch = 0, rows = 0, bytes = 0, percent = 0, error = 0;
  std::int64_t started_s = 0, ended_s = 0;
  std::string state, detail, directory;
  std::vector<NodeId> nodes;
  std::optional<std::set<std::string>> tables;  // nothing = all
  bool tables_gone = false;                     // some have no name any more, and are there as numbers
  bool encrypted = false;
  bool running() const { return state == "recording" || state == "copying" || state == "closing"; }
  bool kept() const { return state == "done"; }
};

// The newest first. `json` gets the server's own words.
Result<std::vector<BackupRow>> read_backups(Client& tool, std::string* json = nullptr, Time patience = 0);

}  // namespace ndb::admin
