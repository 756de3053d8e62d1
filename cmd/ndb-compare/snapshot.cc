#include "snapshot.h"

namespace ndb::compare {

void open_snapshot(Session& session) {
  session.try_run("SET ndb_isolation_levels = ON");  // only the engine NDB has it
  close_snapshot(session);
  session.try_run("SET sql_log_bin = OFF");  // it takes a privilege; a session that logs cannot release its tables
  session.run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  session.run("START TRANSACTION READ ONLY, WITH CONSISTENT SNAPSHOT");
  session.run("SAVEPOINT opened");
}

void close_snapshot(Session& session) { session.run("ROLLBACK AND NO CHAIN NO RELEASE"); }

bool release_tables(Session& session) { return session.try_run("ROLLBACK TO opened"); }

}  // namespace ndb::compare
