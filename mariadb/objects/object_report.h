// What a statement may do to objects, as far as its parsed form tells.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "object_name.h"
#include "objects/report.h"

namespace ndb::mariadb {

unsigned families_of(const LEX& lex);  // that the statement may change
std::uint64_t hash_of_statement(const THD& thd);
// `is_running`: afterwards, MariaDB has freed the names and bodies of routines and events.
ObjectReport report_of(THD* thd, bool is_running);
bool has_shared_mark(const THD& thd);  // NDB_STORED_USER

}  // namespace ndb::mariadb
