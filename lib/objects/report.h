// What a statement may do to objects, as far as its parsed form tells.
#pragma once
#include <functional>
#include <vector>

#include "base/errors.h"
#include "objects/name.h"

namespace ndb::objects {

struct ObjectReport {
  unsigned families = 0;
  unsigned creates = 0;                               // the families in which it can have made or replaced an object
  std::uint64_t statement = 0;                        // a hash of its text
  ObjectNames named{};                                // folded; empty if only its text can tell
  std::function<bool(const ObjectName&)> may_name{};  // false: another statement has made it, and will report it
  bool shares_new = false;
  bool may_move_table = false;                      // into the cluster, where the objects that are tied to it follow
  ObjectNames ties{};                               // of what it makes: the local tables and objects that it uses
  std::function<bool(const ObjectName&)> shares{};  // these, too, even if they have not changed
  ObjectNames unshares{};
  std::vector<std::pair<ObjectName, ObjectName>> renames{};
  std::vector<ObjectName> views{};  // that it names, as they are spelt
  // It has created this table, so the triggers of an earlier one must not return.
  std::function<bool(const std::string& database, const std::string& table)> is_new_table{};

  // False: a change that cannot be stored now is sent later. It follows from that of a table, or cannot fail any more.
  bool can_be_undone = false;
  bool has_failed = false;
  bool needs_lock = false;  // before anything is written to the cluster
  Failure refusal{};        // nothing may be written
};

}  // namespace ndb::objects
