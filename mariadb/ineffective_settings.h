// Warnings about InnoDB's settings that change what its applications see, but that the engine does not follow. No
// default draws one. tests/engine/innodb-verdicts.tsv accounts for all other settings.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void log_ineffective_settings();              // when the server starts
void warn_of_ineffective_settings(THD* thd);  // after a statement, of those that it has set; it may be called again

}  // namespace ndb::mariadb
