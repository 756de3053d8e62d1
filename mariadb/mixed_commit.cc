#include "mixed_commit.h"

#include "errors.h"
#include "session.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

struct WrittenEngines {
  bool cluster = false, other = false;
};

// MariaDB marks no engine for a temporary table, and its binary log calls itself an engine without rollback.
WrittenEngines written_engines(const THD& thd) {
  WrittenEngines written;
  for (const Ha_trx_info* list : {thd.transaction->all.ha_list, thd.transaction->stmt.ha_list}) {
    for (const Ha_trx_info* entry = list; entry != nullptr; entry = entry->next()) {
      if (!entry->is_trx_read_write()) continue;
      const auto* engine = entry->ht();
      if (engine == ndbcluster_hton) {
        written.cluster = true;
      } else if ((engine->flags & HTON_NO_ROLLBACK) == 0) {
        written.other = true;
      }
    }
  }
  return written;
}

}  // namespace

// Other changes of definitions than CREATE TABLE .. SELECT have commit points of their own (ddl/departures.h).
Failure check_commit_is_unmixed(THD* thd) {
  Session* session = Session::existing(thd);
  if (session == nullptr || session->notes().is_position_only_local_write) return {};
  if (!session->may_have_written() && thd->lex->sql_command != SQLCOM_CREATE_TABLE) return {};
  const WrittenEngines written = written_engines(*thd);
  if (!written.cluster || !written.other || settings::allows_mixed_commits(thd)) return {};
  return unsupported(
      "a transaction that also writes to another engine, since a failure could commit only one half; it is rolled "
      "back. Move all its tables to NDB, or set ndb_allow_mixed_commits");
}

void refuse_unprepared_mix(THD* thd) {
  if (thd->in_sub_stmt != 0 || (!thd->transaction->all.no_2pc && !thd->transaction->stmt.no_2pc)) return;
  const Failure failure = check_commit_is_unmixed(thd);
  if (!failure) return;
  thd->get_stmt_da()->reset_diagnostics_area();
  thd->mark_transaction_to_rollback(true);
  report(thd, failure);
}

// A replica stores its position last in each transaction.
void note_write_to_system_table(THD* thd, std::string_view table) {
  if (!thd->slave_thread || !table.starts_with("gtid_slave_pos")) return;
  Session::of(thd).notes().is_position_only_local_write = !written_engines(*thd).other;
}

}  // namespace ndb::mariadb
