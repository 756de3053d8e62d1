// From the values that SQLite gives a virtual table to the image of a row.
#pragma once
#include "sql/plan.h"

namespace ndb::sql {

// Whether the statement that runs names this table as its target. Otherwise a trigger or a nested statement writes.
bool has_stamps(const client::Table& table);  // columns with ON UPDATE: State::unread must get the old rows
bool is_named(const VirtualTable& t);

// `old_key`: null for a new row, which gets the defaults of the columns that its statement does not name.
Failure encode_row(VirtualTable& t, const std::string* old_key, sqlite3_value** columns, Writer* image);

}  // namespace ndb::sql
