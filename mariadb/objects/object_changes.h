// What a statement does to routines, events and accounts, as far as its parsed form tells. For views and triggers, see
// name_claims.h.
#pragma once
#include "server.h"

#include "object_name.h"
#include "objects/cache.h"

namespace ndb::mariadb {

unsigned families_of(const LEX& lex);  // that the statement may change
bool replaces_view(const LEX& lex);
std::uint64_t hash_of_statement(const THD& thd);
bool has_shared_mark(const THD& thd);  // NDB_STORED_USER
// Of these, the first is only valid while MariaDB runs the statement.
ObjectChange change_of_program(const THD& thd);
ObjectChange change_of_accounts(THD* thd);

}  // namespace ndb::mariadb
