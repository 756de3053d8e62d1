// `ndb-mgm backup expect`: states, withdraws or shows where backups should go, and how old they may be.
#pragma once
#include "cli/tool.h"

namespace ndb::cli {

struct ExpectOptions {
  std::string directory, remote, archive, max_age;  // as they were typed
  std::uint64_t keep = 0;
  bool withdraws = false;
  ChangeOptions change;
};

int expect_backups(Tool& tool, const ExpectOptions& options);  // prints its result, and returns the exit status

}  // namespace ndb::cli
