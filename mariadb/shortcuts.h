// Where the engine may leave the plain path, on which it only fetches and stores whole rows, one call after the other.
//
// A shortcut applies only to the statements and contexts that shortcuts.cc lists for it. Before you add one there, let
// tests/cli/random_contexts.py draw it. The variable ndb_shortcuts turns all of them off.
#pragma once
#include "server.h"

namespace ndb::mariadb {

enum class Shortcut : std::uint8_t {
  pushed_condition,   // pushdown.h
  pushed_aggregate,   // group_handler.h
  pushed_count,       // of a whole table
  projection,         // a scan fetches only the columns that the statement reads
  batched_read,       // read_ahead.h, and locks on several rows at once
  batched_write,      // session.h
  late_verdict,       // on a write that a constraint may refuse, where MariaDB has no call for it
  foreseen_conflict,  // ha_upsert.cc
  top_rows,           // top_rows.h
  direct_update,      // direct_update.h
};

bool allows(THD* thd, Shortcut shortcut);  // in the statement that is running
bool takes_pushed_groups(JOIN& join);      // whatever receives the rows of this SELECT

}  // namespace ndb::mariadb
