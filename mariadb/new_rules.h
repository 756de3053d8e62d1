// What an ALTER TABLE asks of the rows, and only MariaDB can test: CHECK constraints, bounds of partitions, UNSIGNED
// fractions and FLOAT(M,D).
//
//   1. The rows are tested, and nothing has changed if one fails.
//   2. The table gets its new definition.
//   3. A rebuild locks out the writers that still obey the old one (meta/rebuild.h).
//   4. The rows are tested again, since those writers may have changed some. If one fails, step 2 is undone.
//   5. Numbers are rounded to their new digits.
#pragma once
#include "server.h"

#include "alteration.h"

namespace ndb::mariadb {

class NewRules {
 public:
  // All must outlive it. `statement` has the fields of `altered`.
  NewRules(TABLE& old, TableName name, TABLE& altered, const Alter_info& statement);

  bool reads_rows() const { return !recoded_.empty() || !narrowed_.empty() || checks_ != Checks::none || bounds_; }
  bool needs_rebuild() const { return !narrowed_.empty() || checks_ == Checks::of_old_columns || bounds_; }
  // A row that breaks them cannot stay, so the alteration has to be one that can be undone.
  bool excludes_rows() const { return checks_ == Checks::of_old_columns || bounds_; }

  // Carries the alteration out under these rules. The session may have the error already.
  Failure carry_out(Alteration& alteration);

 private:
  enum class Checks : std::uint8_t { none, of_new_columns, of_old_columns };
  void find_checks();
  void find_narrowed_numbers();
  void find_recoded_texts();
  Failure test_recoded_texts() const;
  bool fit_numbers();
  Result<bool> test_record();
  Failure test_before();
  Failure test_afterwards(bool reversible);

  TABLE &old_, &altered_;
  const TableName name_;
  const Alter_info& statement_;
  Checks checks_ = Checks::none;
  std::vector<Field*> recoded_;  // of the old table; they may hold escapes (text_codec.h)
  std::vector<Field*> narrowed_;
  bool bounds_ = false, drops_partitions_ = false;
};

}  // namespace ndb::mariadb
