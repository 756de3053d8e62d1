#include "stop_points.h"

#include "lock_wait.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

const char* stop_point_names[] = {
    "none",
    "names.claimed",           // MariaDB has not looked at them yet
    "create.filled",           // a new table or sequence has its rows, but is only held
    "change.before_commit",    // a change of the catalog is about to go to a management server
    "change.committed",        // the catalog has it
    "statement.executed",      // MariaDB has done its part; views, triggers and databases have changed only here
    "objects.before_commit",   // of a view, trigger, routine, event or account
    "statement.shared",        // the cluster has all changes, but the other servers have not confirmed them
    "alter.job_started",       // the cluster is filling the hidden tables of an online change
    "alter.prepared",          // the engine is ready, and MariaDB has yet to take its last locks
    "alter.locked",            // it has them
    "alter.committed",         // a job is released, or a copy has replaced its table
    "copy.begun",              // the copy is empty; the table is locked, unless the copy is online
    "copy.scanned",            // an online copy has read the next rows of the table, but not written them
    "copy.caught_up",          // it is about to lock the table for its last pass
    "copy.filled",             // the copy has all rows
    "deletion.before_commit",  // the rows of a partition are found, and the table is locked
    "load.part_committed",     // of a load that exceeds one transaction
    "load.filled",             // a LOAD DATA has committed all its parts, but the cluster would still undo them
    "rename.before_commit",    // also of the copy of a table from another engine
    "event.started",           // by MariaDB's own scheduler; the engine has yet to admit the run
    nullptr,
};
TYPELIB stop_point_choices = settings::choices_of(stop_point_names);
ulong pause_at_value = 0, fail_at_value = 0;

// NOLINTBEGIN: MariaDB's macros
MYSQL_SYSVAR_ENUM(pause_at, pause_at_value, PLUGIN_VAR_NOCMDOPT, "For tests: changes of definitions wait at this point",
                  nullptr, nullptr, 0, &stop_point_choices);
MYSQL_SYSVAR_ENUM(fail_at, fail_at_value, PLUGIN_VAR_NOCMDOPT, "For tests: changes of definitions fail at this point",
                  nullptr, nullptr, 0, &stop_point_choices);
// NOLINTEND

bool names_point(ulong& variable, std::string_view point) {
  return stop_point_names[std::atomic_ref(variable).load()] == point;
}

}  // namespace

void pause_point(THD* thd, std::string_view point) {
  constexpr ulong kLookMicroseconds = 2000;
  NDB_CHECK(std::count(stop_point_names, stop_point_names + stop_point_choices.count, point) == 1);
  if (thd == nullptr || !names_point(pause_at_value, point)) return;
  const LockWait shown(thd, "Paused by ndb_pause_at");
  while (names_point(pause_at_value, point) && !shown.is_killed()) my_sleep(kLookMicroseconds);
}

Failure stop_point(THD* thd, std::string_view point) {
  pause_point(thd, point);
  if (thd == nullptr || !names_point(fail_at_value, point)) return {};
  return {Error::illegal_change, fmt::format("ndb_fail_at is '{}'", point)};
}

std::span<st_mysql_sys_var* const> stop_point_variables() {
  static st_mysql_sys_var* const all[] = {MYSQL_SYSVAR(pause_at), MYSQL_SYSVAR(fail_at)};
  return all;
}

}  // namespace ndb::mariadb
