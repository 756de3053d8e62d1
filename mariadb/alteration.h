// ALTER TABLE, as changes of the catalog. All of them are online, on every server.
//
// The step that can fail, and can take long, comes first: the table gets its new definition, with the columns under
// their old names. Renames follow, and then what only the first step needed goes away. Foreign keys of new or
// changed columns come last.
#pragma once
#include "server.h"

#include <map>

#include "schema_client.h"

namespace ndb::mariadb {

class Alteration {
 public:
  Alteration(THD* thd, const meta::Table& old) : thd_(thd), old_(old) {}

  Failure plan(TABLE& altered, const Alter_info& statement, const HA_CREATE_INFO& options);  // changes nothing
  bool is_instant() const;                                                                   // no row is read
  bool rebuilds() const;
  bool is_reversible() const;  // no column is dropped or renamed, and no value is rounded
  Failure carry_out();

  // After carry_out(). Once the first has returned, whoever writes to the table knows its new definition.
  Failure lock_out_old_writers();
  void undo();  // REQUIRES: is_reversible(). If it fails, the session gets a warning.

 private:
  void find_origins(const Alter_info& statement);
  void keep_hidden_key();
  Failure keep_constraints(const Alter_info& statement);
  std::optional<std::vector<std::uint16_t>> renumbered(const std::vector<std::uint16_t>& old_columns) const;
  Failure make_first_step(TABLE& altered);
  void postpone_new_keys();
  bool only_appends() const;
  Result<meta::Table> present() const;
  Failure append_columns(SchemaClient& schema);
  Failure rename_columns(SchemaClient& schema);
  Failure finish(SchemaClient& schema);
  Failure set_counter();

  THD* thd_;
  const meta::Table old_;
  meta::Table target_, first_;
  std::map<std::string, std::string> origins_;  // new name -> old name, of the columns that stay
  std::size_t kept_keys_ = 0;                   // the first of the target's foreign keys are old ones
  std::vector<meta::ForeignKey> postponed_keys_;
  std::uint64_t next_number_ = 0;  // AUTO_INCREMENT=N
};

}  // namespace ndb::mariadb
