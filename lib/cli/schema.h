// Changes of tables, by way of a management server.
#pragma once
#include "cli/tool.h"
#include "meta/command.h"

namespace ndb::cli {

// Each returns the version of the catalog in which the change is visible. Tool::last_reply() has the rest.
Result<Version> create_table(Tool& tool, const meta::Table& table, bool if_not_exists);
Result<Version> alter_table(Tool& tool, const meta::AlterTable& change, const meta::Table& table);
Result<Version> drop_table(Tool& tool, const std::string& name, bool if_exists);

}  // namespace ndb::cli
