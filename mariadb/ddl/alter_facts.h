// An ALTER TABLE in the terms of the planner (schema/alter_plan.h). Nothing here decides.
#pragma once
#include "server.h"

#include "alteration.h"
#include "schema/alter_plan.h"

namespace ndb::mariadb {

// All but those of the new definition. `old` may belong to another engine.
schema::AlterFacts facts_of_statement(const TABLE& old, const Alter_info& statement);
schema::AlterFacts facts_of_change(TABLE& old, TABLE& altered, const Alter_inplace_info& info,
                                   const Alteration& alteration);
bool orders_rows(const LEX& lex);

}  // namespace ndb::mariadb
