// The keys, indexes and constraints of CREATE TABLE and ALTER TABLE.
#pragma once
#include "sql/ddl/definition_context.h"
#include "sql/token_reader.h"

namespace ndb::sql {

// Refuses a whole statement that is too long, or leaves a quote or a parenthesis open.
Failure check_syntax(const std::string& statement);

bool is_constraint(TokenReader clause);  // or an index, but no column
bool is_primary_key(const std::string& clause);
// Refused in an index: expressions, WHERE, and collations other than its columns' own.
Failure add_constraint(const std::string& clause, DefinitionContext& context, meta::Table* t);
// Whether the primary key, or one of the first `earlier` unique indexes, enforces the same as this one.
bool is_implied(const meta::Table& t, const meta::UniqueIndex& index, std::size_t earlier);
// After the last clause: adds a hidden primary key if the table has none, and applies PARTITION BY KEY.
Failure complete_keys(DefinitionContext& context, meta::Table* t);

// Refuses a column's new type if one of its checks could not be added with it.
Failure review_checks(const meta::Table& t, std::uint16_t column);
Failure drop_column(std::uint16_t column, meta::Table* t);  // refused if a key or a constraint uses it

}  // namespace ndb::sql
