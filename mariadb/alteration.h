// ALTER TABLE, as changes of the catalog. All of them are online, on every server.
//
// The step that can fail, and can take long, comes first: the table gets its new definition, with the columns under
// their old names. Renames follow, and then what only the first step needed goes away.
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
  Failure carry_out();

 private:
  void find_origins(const Alter_info& statement);
  void keep_hidden_key();
  Failure keep_constraints(const Alter_info& statement);
  std::optional<std::vector<std::uint16_t>> renumbered(const std::vector<std::uint16_t>& old_columns) const;
  Failure make_first_step(TABLE& altered);
  bool only_appends() const;
  Result<meta::Table> present() const;
  Failure append_columns(SchemaClient& schema);
  Failure rename_columns(SchemaClient& schema);
  Failure set_counter();

  THD* thd_;
  const meta::Table old_;
  meta::Table target_, first_;
  std::map<std::string, std::string> origins_;  // new name -> old name, of the columns that stay
  std::uint64_t next_number_ = 0;               // AUTO_INCREMENT=N
};

}  // namespace ndb::mariadb
