// Removes from the texts of SHOW CREATE what may differ between two equal objects.
#pragma once
#include <string_view>

#include "definition.h"

namespace ndb::compare {

// Of a table or a sequence, without what says only how or where an engine stores the rows. Columns keep their order.
// Keys and constraints come last and sorted, because their order depends on the table's history.
Lines table_lines(std::string_view statement);

// The head of CREATE TRIGGER is kept as it was typed, so its facts are better taken from information_schema.
std::string_view trigger_body(std::string_view statement);

}  // namespace ndb::compare
