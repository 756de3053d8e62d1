// The transaction in which a session reads all tables.
#pragma once
#include "sides.h"

namespace ndb::compare {

void open_snapshot(Session& session);
void close_snapshot(Session& session);
// The application's ALTER TABLE then need not wait for the end of the comparison. False: the snapshot is lost.
bool release_tables(Session& session);

}  // namespace ndb::compare
