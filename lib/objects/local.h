// The objects that an SQL server keeps in its own files and tables: views, triggers, routines, events and accounts.
//
// Servers share an object's state, and not the statement that has made it. So a copy is exact, needs no other object to
// exist, and no password passes through SQL.
#pragma once
#include "meta/catalog.h"
#include "objects/name.h"

namespace ndb::objects {

using Objects = std::map<ObjectName, std::string>;                       // with their states
using ObjectChanges = std::map<ObjectName, std::optional<std::string>>;  // nothing: it goes

inline std::optional<std::string> state_in(const Objects& objects, const ObjectName& name) {
  const auto found = objects.find(name);
  return found != objects.end() ? std::optional(found->second) : std::nullopt;
}

// Those of one family. All calls come from one thread.
class LocalFamily {
 public:
  virtual ~LocalFamily() = default;
  // All that could be shared. Accounts belong to no database.
  virtual Result<ObjectNames> list(const std::vector<std::string>& databases, const meta::Catalog& catalog) = 0;
  virtual ObjectName key_of(const ObjectName& name) const { return name; }  // the same for all spellings of a name
  virtual Result<Objects> read(const ObjectNames& names) = 0;               // in the spellings that they have here
  virtual Failure write(const ObjectChanges& changes, const meta::Catalog& catalog) = 0;
  // False: its database or its table does not exist.
  virtual bool has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const = 0;
  virtual void note_absence(const ObjectName&) {}  // the cluster has no such object
  // What the changes of the cluster's tables mean for these objects.
  virtual ObjectChanges following(const Objects&, const meta::Catalog&) { return {}; }
  // Of the table that a trigger's state names (meta::TableIdentity). 0: there is none, or it is unknown.
  virtual std::uint64_t table_identity(const ObjectName&, Bytes /*state*/, const meta::Catalog&) { return 0; }
  // The part of a state that other servers must get.
  virtual std::string essence(Bytes state) const { return std::string(state); }
  // ... and the part whose change makes an object a new one.
  virtual std::string version(Bytes state) const { return essence(state); }
  // ... and the part that is equal if two servers have run the same statement.
  virtual std::string definition(Bytes state) const { return essence(state); }
  // As the statement has left it. `before`: the states of all that it has claimed.
  virtual std::string as_defined(Bytes state, const Objects& /*before*/) const { return std::string(state); }
  virtual std::vector<ObjectName> needs(Bytes) const { return {}; }  // these are shared with it
  virtual std::string body(Bytes) const { return {}; }               // the SQL that names what it uses

  bool are_alike(const std::optional<std::string>& a, const std::optional<std::string>& b) const {
    return a == b || (a && b && essence(*a) == essence(*b));
  }
};

// Runs the shared events. The defaults suit a server without a scheduler.
class Scheduler {
 public:
  virtual ~Scheduler() = default;
  virtual void note_change(const ObjectName&) {}  // of any object
  virtual void follow() {}                        // those changes
  virtual void run_due_events() {}
  virtual ObjectChanges take_ends() { return {}; }  // of the events whose last run was here
};

struct LocalFamilies {
  LocalFamily &triggers, &views, &routines, &events, &accounts;
  Scheduler& scheduler;
};

}  // namespace ndb::objects
