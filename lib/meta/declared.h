// A table as its users see it, where that differs from how its rows are stored (docs/internals/TABLES.md).
//
// Table::columns always describes the stored rows, so programs of every release can read and write them. A column that
// is dropped without a rebuild stays there under a reserved name. The *declared* order of the others is an entry of
// Table::server_image.
#pragma once
#include "meta/journal.h"

namespace ndb::meta {

inline constexpr std::string_view kDroppedColumn = "$dropped column ";  // and a number

inline bool is_dropped(const Column& c) { return c.name.starts_with(kDroppedColumn); }
bool has_dropped_columns(const Table& t);
Failure check_column_name(std::string_view name);  // that a user gives

// The numbers of the columns in their declared order, without the dropped ones.
std::vector<std::uint16_t> declared_columns(const Table& t);
bool is_stored_as_declared(const Table& t);
bool same_declaration(const Table& a, const Table& b);  // same_definition(), and the same order
// The definition with just those columns. It does not describe the stored rows.
Table as_declared(const Table& t);
TableState as_declared(const TableState& state);

// Columns that `order` lacks come last.
void declare_order(const std::vector<std::uint16_t>& order, Table* t);
// For a rebuild whose requester has passed the old table's order on without knowing it. Columns are matched by name.
void inherit_order(const Table& old, Table* rebuilt);

// Column i becomes column places[i] in all keys, indexes and constraints. Those that need a column with the place -1
// are removed. Table::columns stays as it is.
void renumber_columns(const std::vector<int>& places, Table* t);

}  // namespace ndb::meta
