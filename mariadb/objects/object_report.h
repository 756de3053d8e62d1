// What a statement may do to objects, as far as its parsed form tells.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "object_name.h"

namespace ndb::mariadb {

struct ObjectReport {
  unsigned families = 0;
  unsigned creates = 0;                               // the families in which it can have made or replaced an object
  std::uint64_t statement = 0;                        // a hash of its text
  ObjectNames named{};                                // folded; empty if only its text can tell
  std::function<bool(const ObjectName&)> may_name{};  // false: another statement has made it, and will report it
  bool shares_new = false;
  bool may_move_table = false;                      // into the cluster, where the objects that are tied to it follow
  ObjectNames ties{};                               // of what it makes (used_tables.h)
  std::function<bool(const ObjectName&)> shares{};  // these, too, even if they have not changed
  ObjectNames unshares{};
  std::vector<std::pair<ObjectName, ObjectName>> renames{};
  std::vector<TableName> views{};    // that it names, as they are spelt
  std::optional<TableName> table{};  // that it has created or altered
  bool is_new_table = false;         // the triggers of an earlier one must not return

  // False: a change that cannot be stored now is sent later. It follows from that of a table, or cannot fail any more.
  bool can_be_undone = false;
  bool needs_lock = false;  // before anything is written to the cluster
  Failure refusal{};        // nothing may be written
};

unsigned families_of(const LEX& lex);  // that the statement may change
std::uint64_t hash_of_statement(const THD& thd);
// `is_running`: afterwards, MariaDB has freed the names and bodies of routines and events.
ObjectReport report_of(THD* thd, bool is_running);
bool has_shared_mark(const THD& thd);  // NDB_STORED_USER

}  // namespace ndb::mariadb
