// Asks the data nodes whether they have files of a backup, where the catalog cannot tell: before an id below the
// highest one is used, and until the files of a removed or aborted backup are gone. A node looks without blocking, so
// it is asked repeatedly until it knows.
#pragma once
#include <string_view>

#include "mgmt/context.h"

namespace ndb::mgmt {

// Proposes the backup, unless it would overwrite one that the catalog does not list.
void start_unused_backup(Context& context, Session& s, const Request& r, meta::StartBackup start);
// True: the request has removed or aborted a backup, and is answered when no node that can be reached has its files.
bool await_backup_deletion(Context& context, Waiting& w, const meta::CommandResult& outcome);

void on_backup_search_report(BackupSearch* search, NodeId node, std::string_view report);
void continue_backup_search(Context& context, Waiting& w, bool asks_again);

}  // namespace ndb::mgmt
