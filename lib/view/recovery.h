// Whether a lost cluster could be restored: the state of its archivers and of its newest backup.
#pragma once
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"

namespace ndb::view {

struct Finding;

inline constexpr std::uint64_t kLagsUntilLate = 6;

struct ArchiverState {
  std::string directory, host, remote;
  std::uint64_t lag_s = 0;     // its --lag
  std::uint64_t behind_s = 0;  // the age of the oldest commit that the archive may lack; with a remote, there
  std::uint64_t silent_s = 0;  // since its last report
  bool has_gap = false;        // since the last backup of all tables
  std::string trouble;         // why its last upload has failed
  NDB_FIELDS(directory, host, remote, lag_s, behind_s, silent_s, has_gap, trouble)

  bool is_dead() const;
  bool is_late() const { return behind_s > kLagsUntilLate * lag_s; }
};

struct Recovery {
  std::vector<ArchiverState> archivers;
  std::uint64_t backup = 0;           // the newest complete one, preferably of all tables; 0 = none
  std::vector<NodeId> missing_parts;  // its writers whose files are gone
  NDB_FIELDS(archivers, backup, missing_parts)
};

void add_recovery_findings(const Recovery& recovery, std::vector<Finding>* found);

}  // namespace ndb::view
