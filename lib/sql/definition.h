// Turns CREATE TABLE, as SQLite's own parser understands it, into a table of the cluster.
//
// The statement is run in a scratch database in memory, and SQLite's description of the table is read. Types have the
// meaning they have in NDB and MySQL: INT is 4 bytes, BIGINT 8, DECIMAL(p,s), CHAR(n), VARCHAR(n), DATETIME(f) and so
// on, with UNSIGNED. A primary key is required. clauses.h reads indexes, constraints and options. Refused: COLLATE,
// generated columns, ON CONFLICT, deferred constraints, defaults that are neither constants nor the time.
#pragma once
#include <string>

#include "base/errors.h"
#include "meta/table.h"

namespace ndb::sql {

struct CreateTable {
  meta::Table table;  // name, columns, primary_key
  bool if_not_exists = false;
};
Result<CreateTable> parse_create_table(const std::string& statement);

// SQLite stores temporary tables, and would round values of types that it lacks: such columns are refused.
Failure check_temporary_table(const std::string& statement);

// "DECIMAL(10,2)" becomes the type of a column.
Failure parse_type(const std::string& declared, meta::Column* c);

struct DropTable {
  std::string name;
  bool if_exists = false;
};
Result<DropTable> parse_drop_table(const std::string& statement);

// "("a", "b" DESC)"
std::string index_columns(const meta::Table& t, const meta::OrderedIndex& index);
// The CREATE TABLE statement of this table.
std::string create_statement(const meta::Table& t);
// "decimal(10,2)", "int unsigned"
std::string declared_type(const meta::Column& c);
std::string quoted(std::string_view name);  // "name", quotes inside doubled

}  // namespace ndb::sql
