// Drops, adds and moves columns without touching a row (meta/declared.h).
#pragma once
#include <optional>

#include "client/cluster.h"
#include "schema/change.h"

namespace ndb::schema {

// These two REQUIRE: meta::check_change() passes.
Cost cost_after_widening(const meta::Table& old, const meta::TableChange& change);  // meta/widening.h
// A change with the same result for users, in which every stored column keeps its place. Nothing: the table has to be
// rebuilt anyway, or has no room for its dropped columns beside the others.
std::optional<meta::TableChange> keeping_places(const meta::Table& old, const meta::TableChange& change);

// The rebuild that frees the memory of dropped columns, and stores the others in their declared order.
Result<meta::TableChange> change_to_declared(const meta::Table& old);

bool drops_long_column(const meta::Table& old, const meta::TableChange& kept);
// Removes those values of dropped columns that lie in the side table, where no backup could tell them from others.
// Unless that table holds long values, this reads no row.
Failure remove_dropped_parts(client::Cluster& cluster, const std::string& table);

}  // namespace ndb::schema
