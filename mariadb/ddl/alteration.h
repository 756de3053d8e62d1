// ALTER TABLE in the terms of the catalog: the new definition, with all that it keeps of the old one.
#pragma once
#include "server.h"

#include <map>

#include "dictionary.h"
#include "schema/change.h"

namespace ndb::mariadb {

class Alteration {
 public:
  Alteration(THD* thd, const meta::Table& old) : thd_(thd), old_(old) {}

  Failure plan(TABLE& altered, const Alter_info& statement, const HA_CREATE_INFO& options);  // changes nothing
  const meta::Table& old() const { return old_; }
  const meta::Table& target() const { return target_; }       // under the old name
  std::size_t kept_keys() const { return kept_keys_; }        // the first of its foreign keys are old ones
  std::uint64_t next_number() const { return next_number_; }  // AUTO_INCREMENT=N
  bool redirects_key() const;                                 // another one has an old name and a new parent

  // After plan(): the same as a change that the cluster makes by itself, unless there is an obstacle.
  void plan_online(TABLE& altered, const TableName& name);
  const std::string& obstacle() const { return obstacle_; }
  const meta::TableChange& change() const { return change_; }  // this and the next REQUIRE: there is no obstacle
  schema::Cost cost() const { return cost_; }

 private:
  void find_origins(const TABLE& altered, const Alter_info& statement);
  void keep_hidden_key();
  bool keeps_its_parents(const meta::ForeignKey& key) const;
  Failure keep_constraints(const Alter_info& statement);
  std::optional<std::vector<std::uint16_t>> renumbered(const std::vector<std::uint16_t>& old_columns) const;
  bool had_ascending_ties(const meta::OrderedIndex& index) const;
  void order_ties(const Alter_info& statement);
  Failure give_old_rows_a_value(TABLE& altered, meta::Column* c);
  Failure check_new_keys_are_testable() const;
  Failure make_change(TABLE& altered, const TableName& name);

  THD* thd_;
  const meta::Table old_;
  meta::Table target_;
  std::map<std::string, std::string> origins_;  // new name -> old name, of the columns that stay
  std::size_t kept_keys_ = 0;
  std::uint64_t next_number_ = 0;
  meta::TableChange change_;
  schema::Cost cost_ = schema::Cost::rebuilds;
  std::string obstacle_;
  bool recreates_ = false;
};

}  // namespace ndb::mariadb
