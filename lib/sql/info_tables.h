// The tables of ndbinfo (info/tables.h) as read-only virtual tables. SQLite knows each as "ndbinfo.name" without a
// declaration. A cursor reads its table once, however often a join goes over it.
#pragma once
#include "info/tables.h"
#include "sql/state.h"

namespace ndb::sql {

void add_info_tables(Session::State& s);
// REQUIRES: embedded, outside of a transaction. Puts them into the schema ndbinfo, if the program has attached one in
// memory. Unasked, they would answer to names such as `jobs` that the program uses for tables of its own.
void attach_info_tables(Session::State& s);

const info::Table* info_table(std::string_view full_name);  // "ndbinfo.nodes"; null: it is none of them
meta::Table definition_of(const info::Table& table);        // its name and columns

}  // namespace ndb::sql
