// The plugin ndb_rewriter. MariaDB has no interface for rewriting, but it shows a query to audit plugins before it
// parses it. compat/rewriter.h says what changes. Prepared statements are parsed first, and need the plain spelling.
#pragma once
#include "server.h"

#include "compat/rewriter.h"

namespace ndb::mariadb {

extern st_mysql_audit rewriter;
compat::Lexis lexis_of(THD* thd);

}  // namespace ndb::mariadb
