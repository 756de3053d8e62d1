// CREATE, ALTER and DROP of tablespaces and log file groups, in NDB's syntax.
#pragma once
#include <string>
#include <vector>

#include "meta/tablespaces.h"

namespace ndb::sql {

struct DiskStatement {
  meta::ChangeDiskObjects change;
  bool waits = true;  // until the nodes have created or emptied the file; not NO_WAIT
  std::vector<std::string> warnings;
};

bool is_about_disk_objects(const std::string& statement);
Result<DiskStatement> parse_disk_statement(const std::string& statement);  // of at most kDefinitionBytesMax

}  // namespace ndb::sql
