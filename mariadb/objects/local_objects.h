// The objects that MariaDB keeps in its own files and tables: views, triggers, routines, events and accounts.
//
// Servers share an object's state, and not the statement that has made it. So a copy is exact, needs no other object to
// exist, and no password passes through SQL.
#pragma once
#include "server.h"

#include <map>
#include <set>

#include "meta/catalog.h"
#include "object_name.h"

namespace ndb::mariadb {

using Objects = std::map<ObjectName, std::string>;                       // with their states
using ObjectChanges = std::map<ObjectName, std::optional<std::string>>;  // nothing: it goes

std::optional<std::string> state_in(const Objects& objects, const ObjectName& name);

// Those of one family. All calls come from one thread, with its session.
class LocalObjects {
 public:
  virtual ~LocalObjects() = default;
  virtual Result<Objects> read(const meta::Catalog& catalog) = 0;  // all that could be shared
  virtual Failure write(const ObjectChanges& changes, const meta::Catalog& catalog) = 0;
  // False: its database or its table does not exist.
  virtual bool has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const;
  // The part of a state that other servers must get.
  virtual std::string essence(Bytes state) const { return std::string(state); }
  // ... and the part whose change makes a local object a new one.
  virtual std::string version(Bytes state) const { return essence(state); }
  virtual std::vector<ObjectName> needs(Bytes) const { return {}; }  // these are shared with it
  virtual std::string body(Bytes) const { return {}; }               // the SQL that names what it uses
  bool are_alike(const std::optional<std::string>& a, const std::optional<std::string>& b) const;
};

std::unique_ptr<LocalObjects> local_views(THD* thd);
std::unique_ptr<LocalObjects> local_routines(THD* thd);
std::unique_ptr<LocalObjects> local_events(THD* thd);
std::unique_ptr<LocalObjects> local_accounts(THD* thd);

std::vector<std::string> shared_databases(const meta::Catalog& catalog);
std::string path_of(const std::string& database, const std::string& name, const char* extension);
// Of the files with this extension in the database's folder, decoded.
std::vector<std::string> names_in(const std::string& database, std::string_view extension);
// Fails while a statement of this server is changing that table or view. It lasts until the session's work ends.
Failure keep_definition_still(THD* thd, const std::string& database, const std::string& name);
Failure error_of(THD* thd);

}  // namespace ndb::mariadb
