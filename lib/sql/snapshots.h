// Transactions that read one snapshot of the cluster: START TRANSACTION WITH CONSISTENT SNAPSHOT in a session,
// ndb_snapshot() in a program. SQLite sees a plain BEGIN, so temporary tables can still be written.
#pragma once
#include <string>

#include "sql/state.h"

namespace ndb::sql {

// A statement that begins with START: true if it asks for a snapshot, false if it is MySQL's spelling of BEGIN.
Result<bool> parse_start_transaction(const std::string& statement);
// Begins SQLite's transaction, unless there is one, and gives it a snapshot until it ends. Returns the epoch.
Result<Epoch> begin_snapshot(Session::State& s);

// The words behind SET [SESSION] TRANSACTION ISOLATION LEVEL; nothing: it is another statement.
std::optional<std::string> isolation_in_statement(const std::string& statement);
// For all later transactions: one of SQL's four levels, or DEFAULT.
Failure choose_isolation(Session::State& s, const std::string& level);

}  // namespace ndb::sql
