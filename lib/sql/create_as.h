// CREATE TABLE name [(definitions)] [options] AS SELECT ..
//
// Without definitions the columns are those of the query: a column of a table keeps its type, DECIMAL(65,s), TIME,
// DATETIME stay exact, others have the type of their first values. The definitions may name all columns, or only
// constraints: (PRIMARY KEY (a, b)). Without them the primary key is that of a table whose whole key is in the query's
// result, else the first column. If a column comes from a table without a primary key, the new table has none either.
#pragma once
#include <optional>

#include "sql/state.h"

namespace ndb::sql {

struct CreateAs {
  std::string table;        // as written, in quotes if it needs them
  std::string definitions;  // between the parentheses
  std::string query;
  std::string options{};
  bool if_not_exists = false;
  bool local = false;  // it names another schema than the cluster's
};
// Nothing: another kind of statement.
std::optional<CreateAs> parse_create_as(std::string_view statement);
// The CREATE TABLE statement.
Result<std::string> definition_for(Session::State& s, const CreateAs& create);
// The INSERT that fills the new table. Result columns that have the names of its columns go to these.
Result<std::string> insert_for(Session::State& s, const CreateAs& create, const meta::Table& table);

}  // namespace ndb::sql
