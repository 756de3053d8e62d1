// The tables whose indexes do not end with the primary key yet (meta/ties.h).
#pragma once
#include "cli/tool.h"

namespace ndb::cli {

Result<std::vector<std::string>> unconverted_tables(Tool& tool);

}  // namespace ndb::cli
