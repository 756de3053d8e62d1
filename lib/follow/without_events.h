// The adapter for feeds without events: those of earlier releases, of feature levels below 9, and of ndb-changes
// without --definitions. Their lines give a table's definition, perhaps after several changes and ahead of the rows,
// and do not say what it was before. The same holds for a table that the applier meets for the first time.
//
// Columns keep their places while a table keeps its id, and their names in a rebuild. That gives them identities.
#pragma once
#include "feed/batch.h"
#include "follow/pairs.h"

namespace ndb::follow {

// A line `table`. `former`: the version before its last rebuild, with its id; null = none.
feed::Event event_of_line(Epoch epoch, meta::Table table, const meta::Table* former);

// Whether the table here can follow that of the source. If nobody has compared the two yet, this sets pair->columns.
Failure compare_columns(const meta::Table& here, const meta::Table& source, Pair* pair);

// The change that brings the table here as near to the source's as is safe. Unless the definition is `exact`, it adds
// no constraint, which the rows might not obey yet.
meta::SchemaEvent change_towards(const meta::SchemaEvent& e, const meta::Table& here, const Pair& pair, bool exact,
                                 Target& target);

// Two clusters tell an old definition from a new one by its revision. Returns the version here that had this one, or
// null if the source's is newer.
const meta::Table* version_at(const meta::Table& here, std::uint32_t revision);

// Release 1.0.1 gave such names to tables that it was about to drop.
bool is_set_aside(const std::string& table);

}  // namespace ndb::follow
