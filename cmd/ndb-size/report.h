// All that the tool finds out. report_text.h prints it.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "connector/session.h"

namespace ndb::sizing {

inline constexpr const char* kToolName = "ndb-size";
inline constexpr std::int64_t kMebibyte = std::int64_t{1} << 20;

// The cluster that the databases are to move to.
struct Target {
  int nodes = 2;
  int replicas = 2;
  int disk_saving_mib = 256;  // what STORAGE DISK must save in a table to be suggested
};

struct TableReport {
  std::string name;  // "database.table"
  std::int64_t rows = 0;
  std::int64_t bytes = 0, bytes_with_disk = 0;  // of one replica
  bool suits_disk = false;
  std::vector<std::string> refused{}, changes{};
};

struct Report {
  Target target;
  std::int64_t used_bytes = 0;  // these three on each data node
  std::int64_t data_memory = 0, data_memory_with_disk = 0;
  std::vector<TableReport> tables;  // the largest first
  std::vector<std::string> stays_behind, unchecked;
  std::vector<std::string> unread;  // tables that the account may not read; each gets a note on standard error
};

// It throws what the session throws.
Report make_report(connector::Session& session, const std::set<std::string>& databases, const Target& target);

}  // namespace ndb::sizing
