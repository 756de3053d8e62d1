// The part of a session that changes tablespaces, and waits for columns that move.
#include "sql/ddl/disk_statements.h"
#include "sql/session.h"
#include "sql/state.h"

namespace ndb::sql {

Failure Session::about_disk_objects(const std::string& statement, Sink& sink) {
  const auto parsed = parse_disk_statement(statement);
  if (!parsed) return parsed.failure();
  if (dry_run_) return {Error::illegal_change, "--dry-run takes only ALTER TABLE and CREATE INDEX"};
  if (in_transaction()) return {Error::schema_busy, "tablespaces cannot be changed between BEGIN and COMMIT"};
  const auto interrupted = [this]() -> bool { return state_->interrupted; };
  if (Failure f = wait_for(schema_->change_disk_objects(parsed->change, parsed->waits, interrupted))) return f;
  for (const std::string& warning : parsed->warnings) sink.warning(warning);
  return {};
}

}  // namespace ndb::sql
