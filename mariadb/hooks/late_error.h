// An error that the engine has raised in a call whose result MariaDB ignores, such as index_end().
//
// MariaDB then takes the statement for a success. If it has a binary log, it clears the error, answers OK, and would
// commit the rows before the refused one. So the engine asks for a rollback, as a replica does for a statement that has
// failed on its source, and puts the error back during that rollback.
#pragma once
#include "server.h"

namespace ndb::mariadb {

class LateError {
 public:
  bool is_pending() const { return number_ != 0; }

  // Does nothing if the statement has no error. A trigger's or function's statement has no rollback of its own.
  void keep(THD* thd) {
    if (is_pending() || !thd->is_error() || thd->in_sub_stmt != 0) return;
    message_ = thd->get_stmt_da()->message();
    number_ = thd->get_stmt_da()->sql_errno();
    thd->variables.option_bits |= OPTION_MASTER_SQL_ERROR;
  }

  void restore(THD* thd) {
    if (!is_pending()) return;
    const uint number = std::exchange(number_, 0);
    thd->variables.option_bits &= ~OPTION_MASTER_SQL_ERROR;
    if (thd->is_error()) return;
    thd->get_stmt_da()->reset_diagnostics_area();
    thd->get_stmt_da()->set_error_status(number, message_.c_str(), mysql_errno_to_sqlstate(number), nullptr);
  }

 private:
  uint number_ = 0;
  std::string message_;
};

}  // namespace ndb::mariadb
