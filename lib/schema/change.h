// What a statement does to a table, and what that costs. Every program that alters tables plans with this.
#pragma once
#include "meta/table_change.h"

namespace ndb::schema {

enum class Cost : std::uint8_t {
  instant,     // no row is read
  reads_rows,  // for an index, a constraint or a move between memory and disk
  rebuilds,
};

// Matches the columns by name. Those that the old table lacks are new, and its rows get their defaults.
// `now`: the time for a default of CURRENT_TIMESTAMP, as for store::time_for().
Result<meta::TableChange> change_by_names(const meta::Table& old, meta::Table table, const std::string& now = {});
// `table` as in meta::TableChange, but a new column without `old_rows` gives the old rows its default.
Result<meta::TableChange> change_by_origins(const meta::Table& old, meta::Table table,
                                            std::vector<std::uint16_t> origins, const std::string& now = {});

// Gives a column that is added the value that the rows have in it: its default.
Failure set_old_rows(meta::Column& c, const std::string& now);

// These REQUIRE: meta::check_change() passes.
Cost cost_of(const meta::Table& old, const meta::TableChange& change);
// The first new foreign key that the cluster cannot test during this change; null: there is none.
const meta::ForeignKey* untestable_key(const meta::Table& old, const meta::TableChange& change);

}  // namespace ndb::schema
