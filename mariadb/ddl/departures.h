// ALTER TABLE .. ENGINE takes a table out of the cluster, and its commit point is the cluster's DROP. MariaDB's
// recovery would complete the statement as soon as the local copy is whole, although other servers have gone on writing
// to the cluster's table. So the statement leaves a note, by which the recovery finds that copy and drops it.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

const handlerton* engine_after_alteration(THD* thd);  // null: the statement keeps the engine of its table
Failure note_departure(THD* thd, const TABLE_SHARE& share, TableId table);  // until the statement ends
// The DROP of the table with this path has failed. If that was the statement's commit, MariaDB would only warn.
void fail_departure(THD* thd, const char* path, Failure failure);

// MariaDB's recovery wants to drop the cluster's table with this path.
void undo_departure(const char* path);
void forget_departures();  // the recovery has ended

}  // namespace ndb::mariadb
