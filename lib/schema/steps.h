// A change as a sequence of simple commands. Most changes are one such command; the others travel as a
// meta::ChangeTable. Only an applier takes the steps singly, where it cannot say the change in one request.
#pragma once
#include <variant>

#include "meta/command.h"

namespace ndb::schema {

struct Rename {
  std::size_t column = 0;
  std::string from, to;
};
// Renames that each find their new name free. `wanted` has a name for each of `names`, or an empty one if any will do,
// and then the names that have to stay free. A column that is in the way steps aside, as "name~number".
std::vector<Rename> renames_towards(std::vector<std::string> names, const std::vector<std::string>& wanted);

using Step = std::variant<meta::AlterTable, meta::Table>;  // a table stands for meta::RedefineTable

// The one that can fail and take long comes as early as it can. REQUIRES: meta::check_change() passes.
std::vector<Step> steps_of(const meta::Table& old, const meta::TableChange& change);

// For a program that plans anew after each step. Its change need not be valid until the columns have their names.
std::vector<Rename> renames_of(const meta::Table& old, const meta::TableChange& change);
// The first rename, or else the first column that can be added at once. If the change `rebuilds` the table, a column
// without a value for the old rows waits for that.
std::optional<meta::AlterTable> next_column_step(const meta::Table& old, const meta::TableChange& change,
                                                 bool rebuilds);

}  // namespace ndb::schema
