// Names and values for a script that the program `mariadb` reads. They mean the same under any sql_mode, and a
// statement that is cut off anywhere is either invalid or part of a transaction that never commits.
#pragma once
#include <string>

#include "meta/table.h"
#include "store/value.h"

namespace ndb::changes {

using Clauses = std::vector<std::string>;

std::string text_literal(std::string_view text);
std::string value_literal(const meta::Column& column, const store::Value& value);  // REQUIRES: it is no reference
std::string database_of(const meta::Table& t);
std::string qualified_name(std::string_view database, std::string_view table);

// A statement that runs the other one if the condition holds.
std::string only_if(std::string_view condition, std::string_view statement);
// One that fails unless it holds. `message` is an expression. Neither may contain a subquery.
std::string require(std::string_view condition, std::string_view message);

}  // namespace ndb::changes
