// Statements that change a table: CREATE INDEX, DROP INDEX, ALTER TABLE, RENAME TABLE, TRUNCATE.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"
#include "meta/catalog.h"
#include "meta/command.h"
#include "sql/ddl/definition_context.h"

namespace ndb::sql {

// Whether a statement that begins with these words (in upper case) is one of them.
bool alters_table(const std::vector<std::string>& first_words);

struct Alter {
  meta::Tables::Pointer table;             // null: there is nothing to do
  meta::Table definition;                  // that it gets,
  std::optional<meta::AlterTable> change;  // ... unless there is a command for just this change
  meta::TableChange whole{};               // `definition`, with the origins of its columns
  bool explain = false;                    // only the plan is wanted
  bool nowait = false;                     // neither for other jobs, nor for the end of its own
  std::vector<std::string> warnings{};
};
// `now`: the time, as SQLite prints it, for new columns that have it as their default.
Result<Alter> parse_alter(const std::string& statement, const meta::Catalog& catalog, const std::string& now,
                          DefinitionContext context = {});

}  // namespace ndb::sql
