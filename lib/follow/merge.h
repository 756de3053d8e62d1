// Merges two changes of one definition. Columns are matched by their identities, indexes and constraints by name.
#pragma once
#include "meta/journal.h"

namespace ndb::follow {

using meta::TableState;

TableState by_names(const meta::Table& t);  // for comparing tables that share no identities
TableState with_identities(const meta::Table& t, std::vector<std::uint64_t> columns);

// `other` with the column identities of `here`. The two descend from the same definition, which has the identities of
// `other_base` in one cluster and those of `base` in the other. Columns that both have added match by name.
TableState aligned(const TableState& other, const TableState& other_base, const TableState& here,
                   const TableState& base);

// `here`, changed as `before` was changed into `after`. Where both have changed the same thing, `after` counts.
TableState merged(const TableState& here, const TableState& before, const TableState& after);

// Apart from the order of columns, indexes and constraints, and from what belongs to one cluster.
bool same_content(const TableState& a, const TableState& b);

// Whether the first columns of `t` are those of `other`, by their names or by their types, and the keys are the same.
bool begins_with_names(const meta::Table& t, const meta::Table& other);
bool begins_with_types(const meta::Table& t, const meta::Table& other);

}  // namespace ndb::follow
