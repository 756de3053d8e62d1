// Where the engine may leave the plain path, on which it only fetches and stores whole rows, one call after the other.
//
// A shortcut applies only to the statements and contexts that shortcuts.cc lists for it. Before you add one there, let
// tests/engine/random_contexts.py draw it. The variable ndb_shortcuts turns all of them off.
#pragma once
#include "server.h"

namespace ndb::mariadb {

enum class Shortcut : std::uint8_t {
  pushed_condition,   // pushdown.h
  pushed_aggregate,   // group_handler.h
  pushed_count,       // of a whole table
  projection,         // a scan fetches only the columns that the statement reads
  batched_read,       // read_ahead.h, and locks on several rows at once
  batched_write,      // handler/write_buffer.h
  late_verdict,       // on a write that a constraint may refuse, where MariaDB has no call for it
  foreseen_conflict,  // handler/conflict_probe.h
  top_rows,           // top_rows.h
  direct_update,      // direct_update.h; the last one
};

// What the running statement permits, whatever its tables. A trigger's or function's statement has its own traits.
class StatementTraits {
 public:
  static StatementTraits of(THD* thd);  // computed once. REQUIRES: the statement has opened its tables

  bool allows(Shortcut shortcut) const { return (shortcuts_ >> static_cast<unsigned>(shortcut) & 1U) != 0; }

  bool calls_routines = false;      // which could read or write any table between two rows
  bool routines_lock_rows = false;  // set only together with sure_inserts
  bool is_logged = false;           // the binary log gets each row before the engine has the verdict on it
  bool is_load = false;             // LOAD DATA, or the rows of a new table; it does not read them again
  bool late_inserts = false;        // nothing between two rows depends on the verdict on the first
  bool late_changes = false;        // the same for updates and deletes, which must not be skipped either
  bool commits_one_row = false;     // an autocommitted INSERT whose row can travel with the commit
  bool inserts_many = false;        // in batches, even if MariaDB announces no bulk insert
  bool sure_inserts = false;        // it inserts many rows, and may buffer those that no row can refuse
  bool late_conflicts = false;      // a load that only counts the rows that it skips or replaces

 private:
  static StatementTraits compute(THD* thd);

  unsigned shortcuts_ = 0;
  enum_sql_command command_ = SQLCOM_END;  // MariaDB changes these two for its own work within a statement
  const LEX* lex_ = nullptr;
};

inline bool allows(THD* thd, Shortcut shortcut) { return StatementTraits::of(thd).allows(shortcut); }
// Whether the statement runs triggers, and any error in them ends it. Their writes may then be sent with its own.
bool has_only_plain_triggers(THD* thd);

bool takes_pushed_groups(JOIN& join);  // whatever receives the rows of this SELECT

}  // namespace ndb::mariadb
