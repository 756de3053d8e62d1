// What follows the columns in CREATE TABLE, and may be a clause of ALTER TABLE. Every option of MySQL and NDB either
// works or draws a warning.
#pragma once
#include "sql/ddl/definition_context.h"
#include "sql/token_reader.h"

namespace ndb::sql {

// Reads all that is left. The columns of PARTITION BY KEY go to the context, because the table may have none yet.
Failure set_options(TokenReader& w, DefinitionContext& context, meta::Table* t);
// The options in a table's comment, as in 'NDB_TABLE=FULLY_REPLICATED=1,READ_BACKUP=1'.
Failure set_comment_options(DefinitionContext& context, meta::Table* t);
// ALGORITHM=word or LOCK=word. False: the next word is neither.
Result<bool> take_algorithm_or_lock(TokenReader& w, DefinitionContext& context);
void warn_of_indexed_disk_columns(const meta::Table& t, DefinitionContext& context);  // if they say STORAGE DISK

}  // namespace ndb::sql
