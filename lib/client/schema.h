// What a front end needs to change definitions; admin/management_schema.h provides it.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/errors.h"
#include "meta/command.h"

namespace ndb::client {

// Executes statements that change the schema: the management server. Returns the catalog's version in which the change
// is visible; 0 = nothing had to be done.
class Schema {
 public:
  virtual ~Schema() = default;
  virtual Result<Version> create_table(const meta::Table& t, bool if_not_exists) = 0;
  virtual Result<Version> drop_table(const std::string& name, bool if_exists) = 0;
  // Drops a table although foreign keys refer to it (meta::DropTable::unchecked).
  virtual Result<Version> drop_parent(const std::string& name) { return drop_table(name, false); }
  // `t`: the table that it is about, as known here.
  virtual Result<Version> alter_table(const meta::AlterTable& change, const meta::Table& t) = 0;
  virtual Result<Version> create_database(const meta::CreateDatabase&) { return no_databases(); }
  virtual Result<Version> alter_database(const meta::AlterDatabase&) { return no_databases(); }
  virtual Result<Version> drop_database(const meta::DropDatabase&) { return no_databases(); }  // with its tables
  // Spreads a table over all node groups, and waits for the end of that job or for an interruption.
  virtual Result<Version> reorganise_table(const std::string& /*name*/, const std::function<bool()>& /*interrupted*/) {
    return {Error::illegal_change, "this program cannot reorganise tables"};
  }
  // If it `waits`, it returns when the nodes have created or emptied the file, or after an interruption.
  virtual Result<Version> change_disk_objects(const meta::ChangeDiskObjects&, bool /*waits*/,
                                              const std::function<bool()>& /*interrupted*/) {
    return {Error::illegal_change, "this program cannot change tablespaces"};
  }
  virtual void waits(const Failure&) {}  // a change has to wait, for this reason
  enum class Until : std::uint8_t { planned, started, ended };
  struct Redefined {
    Version version = 0;
    std::vector<std::pair<std::string, std::string>> report{};  // its plan and its job, by names
  };
  virtual Result<Redefined> redefine_table(const meta::Table& definition, const meta::Table& t, Until until) = 0;
  // Each of the next two makes the change of a whole statement with one commit point.
  virtual Result<Redefined> change_table(const meta::TableChange&, const meta::Table& /*t*/, Until) {
    return {Error::illegal_change, "this program cannot change tables"};
  }
  virtual Result<Version> rename_tables(const meta::RenameTables&) {
    return {Error::illegal_change, "this program cannot rename several tables at once"};
  }

 private:
  static Failure no_databases() { return {Error::illegal_change, "this program cannot change databases"}; }
};

}  // namespace ndb::client
