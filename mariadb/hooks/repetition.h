// Runs a whole statement again, where the session cannot restore its transaction (session.h): above all when another
// server has rebuilt a table, so that MariaDB has to open it anew.
//
// A prepared statement is prepared again, by MariaDB's own loop. A query is parsed again when it has ended, and before
// its client hears of that. Galera does the same after a conflict.
#pragma once
#include "server.h"

#include <optional>

namespace ndb::mariadb {

class Repetition {
 public:
  void save_state(const THD& thd);             // before the statement evaluates anything
  void request(Reprepare_observer* observer);  // null: the statement is not a prepared one
  void run_if_requested(THD* thd);             // REQUIRES: nothing is left of the failed execution

 private:
  void restore_state(THD* thd) const;

  bool is_requested_ = false, is_running_ = false;
  Reprepare_observer* observer_ = nullptr;

  // What a statement inherits from earlier ones, and uses up or overwrites even if it fails.
  query_id_t query_ = 0;
  longlong row_count_ = 0;
  ulonglong found_rows_ = 0;
  my_rnd_struct random_{};
  enum_tx_isolation isolation_ = ISO_REPEATABLE_READ;  // SET TRANSACTION chooses these two for one transaction
  bool read_only_ = false;
  bool null_is_insert_id_ = false;  // for sql_auto_is_null
  std::optional<ulonglong> insert_id_;
};

// The statement is about to fail with error 1213. It runs again if it is autocommitted, has sent nothing to its client,
// and has no effect that outlasts its rollback.
void repeat_statement_if_safe(THD* thd);

}  // namespace ndb::mariadb
