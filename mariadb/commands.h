// What the engine knows about each kind of statement. commands.def has the table.
#pragma once
#include "server_version.h"

#include <sql_parse.h>

#include <array>

#include "objects/family.h"

namespace ndb::mariadb {

using namespace objects;

// A kind without any of these takes the safe path: it locks what it reads, takes no shortcut, and never runs twice.
enum CommandTrait : std::uint32_t {
  kPlain = 0,

  // Its reads (read_lock_mode.h)
  kReadsSnapshot = 1U << 0,        // unless MariaDB asks for more than a plain read
  kReadsCommitted = 1U << 1,       // it needs no locks below REPEATABLE READ
  kLocksOnlySerialized = 1U << 2,  // it locks only in a SERIALIZABLE transaction
  kNeverLocks = 1U << 3,           // the rows of a table that it only reads
  kQueries = 1U << 4,              // it only computes values, and may take the shortcuts for that
  kCallsWithoutTables = 1U << 5,   // it can run a routine although it locks no table
  kShowsServerState = 1U << 6,     // it works without the cluster
  kRepeatable = 1U << 7,           // repetition.h

  // Its writes
  kChangesRows = 1U << 8,    // by a query plan
  kInsertsValues = 1U << 9,  // from its own text
  kInsertsSelected = 1U << 10,
  kLoads = 1U << 11,           // rows that it does not read again
  kLacksReturning = 1U << 12,  // it keeps other items where RETURNING has its own

  // Its definitions
  kAltersTable = 1U << 13,
  kMayCopyTable = 1U << 14,  // also into the cluster, under enforce_storage_engine
  kDefinesKeys = 1U << 15,
  kNamesCollation = 1U << 16,
  kExcludesReaders = 1U << 17,  // of the tables and views that it changes
  kLocksTables = 1U << 18,      // beyond its own end
  kMayDropDatabase = 1U << 19,
  kMayCreateAccount = 1U << 20,
  kClearsPasswordErrors = 1U << 21,
  kCreatesName = 1U << 22,
  kChangesAllNamed = 1U << 23,  // and not only the first of its tables
  kDefinesDatabase = 1U << 24,
  kDropsObject = 1U << 25,  // a view, a trigger, a routine or an event
};

struct CommandKind {
  std::uint32_t traits = kPlain;
  unsigned families = 0;             // of the objects that it may change
  privilege_t claims_with = NO_ACL;  // it needs one of these on each name that it claims (name_claims.h)
};

// The last entry stands for an expression of a stored program, and for the server's own work.
inline constexpr auto kCommandKinds = [] {
  std::array<CommandKind, SQLCOM_END + 1> kinds{};
#define NDB_COMMAND(name, ...) kinds[SQLCOM_##name] = {__VA_ARGS__};
#include "commands.def"
#undef NDB_COMMAND
  return kinds;
}();

inline const CommandKind& kind_of(const LEX& lex) { return kCommandKinds[std::min<uint>(lex.sql_command, SQLCOM_END)]; }
inline bool has_trait(const LEX& lex, std::uint32_t any_of) { return (kind_of(lex).traits & any_of) != 0; }
inline bool may_commit_implicitly(const LEX& lex) {
  return (sql_command_flags[lex.sql_command] & CF_AUTO_COMMIT_TRANS) != 0;
}

}  // namespace ndb::mariadb
