// Merges two changes of one definition. Columns are matched by their identities, indexes and constraints by name.
#pragma once
#include "meta/journal.h"

namespace ndb::follow {

using meta::TableState;

TableState by_names(const meta::Table& t);  // for comparing tables that share no identities
// Each column takes the identity of its namesake in the first of `others` that has one.
TableState matched(const meta::Table& t, std::initializer_list<TableState> others);
// `other` with the column identities of `here`. The two descend from the same definition, which has the identities of
// `other_base` in one cluster and those of `base` in the other. Columns that both have added match by name.
TableState aligned(TableState other, const TableState& other_base, const TableState& here, const TableState& base);

// The definition with the columns of `to`, and without the indexes and constraints that need other ones.
meta::Table renumbered(const TableState& from, const TableState& to);
// `here`, changed as `before` was changed into `after`. Where both have changed the same thing, `after` counts.
TableState merged(const TableState& here, const TableState& before, const TableState& after);

// Apart from dropped columns, from the order of columns, indexes and constraints, and from what belongs to one cluster.
bool same_content(const TableState& one, const TableState& other);
inline bool look_alike(const TableState& a, const TableState& b) { return same_content(matched(*a.table, {b}), b); }

}  // namespace ndb::follow
