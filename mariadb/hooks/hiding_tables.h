// A table or view of this server's own *hides* the cluster's table or view of the same name: MariaDB finds its file,
// and never asks the engine. The servers would then disagree, so a statement may only drop or rename it.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

// Logs the new tables that are hidden. `before` may be null.
void find_hidden_tables(const meta::Catalog* before, const meta::Catalog& now);
void note_view_of_cluster(const TableName& name, bool is_hidden);

Failure check_names_hide_nothing(THD* thd);  // before a change of definitions takes its locks
// Both stop the statement.
void refuse_hiding_tables(THD* thd);                                    // it has opened its tables
void refuse_hiding_handler(THD* thd, const mysql_event_table& locked);  // HANDLER .. READ opens none

}  // namespace ndb::mariadb
