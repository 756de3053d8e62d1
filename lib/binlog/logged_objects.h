// The statements that give a replica the shared views and routines.
#pragma once
#include <map>

#include "binlog/statement.h"
#include "meta/tables.h"

namespace ndb::binlog {

// What the log has at some position.
struct Schema {
  meta::Databases databases;
  meta::Tables tables;
};

struct ObjectKey {
  std::string kind;  // "VIEW"
  Name name;
  friend auto operator<=>(const ObjectKey&, const ObjectKey&) = default;
};
struct ObjectChange {
  std::string before, after;  // states (compat/object_state.h); empty = none. `before` may be unknown
};
using ObjectChanges = std::map<ObjectKey, ObjectChange>;

bool is_logged_kind(std::string_view kind);  // triggers, events and accounts are not
Statements statements_for(ObjectChanges objects, const Schema& schema, Dialect& dialect);

}  // namespace ndb::binlog
