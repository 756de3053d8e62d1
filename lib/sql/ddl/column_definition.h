// The definition of one column: its name, its type and its attributes.
#pragma once
#include "sql/ddl/column_type.h"

namespace ndb::sql {

struct ColumnDefinition {
  meta::Column column;
  std::vector<std::string> constraints;  // its keys and checks, rewritten as constraints of the table (clauses.h)
};
// `t`: the table that it is for.
Result<ColumnDefinition> parse_column(const std::string& definition, const meta::Table& t, DefinitionContext& context);

// A DECIMAL, FLOAT or DOUBLE that is UNSIGNED gets a CHECK, which goes with the column's definition.
void drop_unsigned_check(std::uint16_t column, meta::Table* t);

// Reads what follows DEFAULT: a constant, or the time.
Failure read_default(TokenReader& w, meta::Column* c);
// Refuses a default or members that the column cannot hold. Spells the default of an ENUM or SET as the type does.
Failure settle_column(meta::Column* c);

}  // namespace ndb::sql
