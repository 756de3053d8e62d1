// Changes of tables, by way of a management server.
#pragma once
#include "cli/tool.h"
#include "meta/command.h"

namespace ndb::cli {

// Each returns the version of the catalog in which the change is visible. Tool::last_reply() has the rest.
Result<Version> create_table(Tool& tool, const meta::Table& table, bool if_not_exists);
Result<Version> alter_table(Tool& tool, const meta::AlterTable& change, const meta::Table& table);
// `from`: the table as known here. The job of the reply, if there is one, runs on.
Result<Tool::Reply> redefine_table(Tool& tool, const meta::Table& definition, const meta::Table& from,
                                   bool dry_run = false);
Result<Version> await_redefinition(Tool& tool, const Tool::Reply& started);  // fails if its job does
Result<Version> drop_table(Tool& tool, const std::string& name, bool if_exists);

}  // namespace ndb::cli
