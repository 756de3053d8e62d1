// Decides whether the cluster can make an ALTER TABLE by itself, while all servers write, and explains its failures.
#pragma once
#include "server.h"

#include "alteration.h"

namespace ndb::mariadb {

class OnlineChange {
 public:
  // All must outlive it. `statement` has the fields of `altered`.
  OnlineChange(TABLE& old, TABLE& altered, const Alter_info& statement, const Alteration& alteration)
      : old_(old), altered_(altered), statement_(statement), alteration_(alteration) {}

  // Why only MariaDB's copy gives the right result. Empty: the cluster does, too.
  std::string reason_for_copy(const Alter_inplace_info& info);
  bool must_replace_copy(const Alter_inplace_info& info) const;  // MariaDB cannot copy, but the cluster may succeed
  void replace_copy() { replaces_copy_ = true; }                 // in spite of such a reason (without_copy.h)
  // The cluster changes the definition at once, and only then builds indexes or moves columns.
  bool needs_no_job() const;
  // The session may have the error of these two already.
  Failure test_rows() const;
  Failure carry_out();

 private:
  std::string reason_in_column(const Field& old, const Field& field, bool refuses_misfits);
  bool adds_check_that_rows_may_fail() const;
  bool is_used_by_rule(const Field& field) const;
  std::vector<std::string> differences_from_copy() const;
  bool can_copy_instead() const;
  bool lowers_counter() const;
  Failure check_indexed_dates() const;
  Failure redefine() const;
  void report_misfit() const;

  TABLE &old_, &altered_;
  const Alter_info& statement_;
  const Alteration& alteration_;
  bool replaces_copy_ = false;
};

}  // namespace ndb::mariadb
