// Prints a change of a table as statements (create_statement.cc).
#pragma once
#include "meta/journal.h"

namespace ndb::sql {

// They give a table the definition `to`, except for the order of its columns; without one, they drop it. Columns are
// matched by their identities.
std::string alter_statements(const meta::TableState& from, const meta::TableState& to);

}  // namespace ndb::sql
