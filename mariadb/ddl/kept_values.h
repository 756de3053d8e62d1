// Makes MariaDB's copy store what a change in place would. That copy computes all generated columns again, and tests
// every old value against the CHECKs and the present sql_mode. So the engine hides these rules from it, and applies
// only those that the change concerns.
#pragma once
#include "server.h"

#include "schema/alter_plan.h"

namespace ndb::mariadb {

class KeptValues {
 public:
  // Before MariaDB chooses how to copy each field. It restores the sql_mode after the last row, and opens the table
  // anew. `origins`: in the source, of the copy's fields; null for a new one.
  KeptValues(TABLE& source, TABLE& copy, std::vector<Field*> origins, const schema::AlterFacts& facts);

  // MariaDB has copied the plain columns into record[0]. The result is that of TABLE::verify_constraints().
  int complete_row();

 private:
  void fill_in_defaults();
  void copy_stored_columns();
  void compute_quietly();

  TABLE &source_, &copy_;
  THD* const thd_;
  const std::vector<Field*> origins_;
  Field** const generated_;
  const sql_mode_t date_modes_;  // of the session
  std::vector<Field*> tested_columns_;
  std::vector<Virtual_column_info*> tested_checks_;  // the last one is null
};

}  // namespace ndb::mariadb
