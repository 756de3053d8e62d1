// Turns CREATE TABLE, as MySQL and SQLite have it, into a table of the cluster, and back.
//
// column_definition.h reads columns, clauses.h indexes and constraints, table_options.h the rest. A table without a
// primary key gets a hidden one. Refused: generated columns, FULLTEXT, SPATIAL, ON CONFLICT, deferred constraints, and
// defaults that are neither constants nor the time.
#pragma once
#include <string>

#include "meta/command.h"
#include "sql/ddl/column_type.h"

namespace ndb::sql {

struct CreateTable {
  meta::Table table;
  bool if_not_exists = false;
  std::vector<std::string> warnings{};
};
Result<CreateTable> parse_create_table(const std::string& statement, DefinitionContext context = {});

// SQLite stores temporary tables, and would round values of types that it lacks: such columns are refused.
Failure check_temporary_table(const std::string& statement);

struct DropTable {
  std::vector<std::string> names;
  bool if_exists = false;
};
Result<DropTable> parse_drop_table(const std::string& statement);
// Children go before their parents. Tables that refer to each other can be dropped together; without the checks of
// foreign keys, any parent can. A statement of several tables is refused as a whole if one of them has to stay.
Result<std::vector<meta::DropTable>> plan_drops(const DropTable& drop, const meta::Catalog& catalog, bool checks);

// ---- create_statement.cc
// "("a", "b"(10) DESC)"
std::string index_columns(const meta::Table& t, const meta::OrderedIndex& index);
meta::OrderedIndex parts_of(
    const meta::UniqueIndex& unique);  // its columns and prefixes, in the form of an ordered one
// The type with its character set, unless that is the table's.
std::string full_type(const meta::Table& t, const meta::Column& c);
// The statement that creates this table again. With a catalog, names are written as seen from database `current`.
std::string create_statement(const meta::Table& t, const meta::Catalog* catalog = nullptr,
                             std::string_view current = {});

}  // namespace ndb::sql
