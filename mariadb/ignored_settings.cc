#include "ignored_settings.h"

#include "guard.h"

namespace ndb::mariadb::settings {
namespace {

template <class Value>
void store_in_vain(THD* thd, st_mysql_sys_var*, void* place, const void* value) {
  *static_cast<Value*>(place) = *static_cast<const Value*>(value);
  contain([thd] { warn(thd, "the variable is accepted for scripts of NDB Cluster, and has no effect"); });
}

constexpr const char* kNoEffect = "Accepted for scripts of NDB Cluster; it has no effect";

// NOLINTBEGIN: MariaDB's macros
#define IGNORED_FLAG(name, value) \
  MYSQL_THDVAR_BOOL(name, PLUGIN_VAR_OPCMDARG, kNoEffect, nullptr, store_in_vain<my_bool>, value)
#define IGNORED_NUMBER(name, value) \
  MYSQL_THDVAR_UINT(name, PLUGIN_VAR_RQCMDARG, kNoEffect, nullptr, store_in_vain<uint>, value, 0, UINT_MAX, 0)
IGNORED_FLAG(deferred_constraints, FALSE);
IGNORED_FLAG(force_send, TRUE);
IGNORED_FLAG(fully_replicated, FALSE);
IGNORED_FLAG(index_stat_enable, TRUE);
IGNORED_FLAG(join_pushdown, TRUE);
IGNORED_FLAG(read_backup, TRUE);
IGNORED_FLAG(show_foreign_key_mock_tables, FALSE);
IGNORED_FLAG(table_no_logging, FALSE);
IGNORED_FLAG(table_temporary, FALSE);
IGNORED_FLAG(use_copying_alter_table, FALSE);
IGNORED_FLAG(use_exact_count, FALSE);
IGNORED_FLAG(use_transactions, TRUE);
IGNORED_NUMBER(batch_size, 32768);
IGNORED_NUMBER(blob_read_batch_bytes, 65536);
IGNORED_NUMBER(blob_write_batch_bytes, 65536);
IGNORED_NUMBER(data_node_neighbour, 0);
IGNORED_NUMBER(optimization_delay, 10);
IGNORED_NUMBER(optimized_node_selection, 3);
// NOLINTEND

}  // namespace

std::vector<st_mysql_sys_var*> ignored_variables() {
  return {MYSQL_SYSVAR(deferred_constraints),
          MYSQL_SYSVAR(force_send),
          MYSQL_SYSVAR(fully_replicated),
          MYSQL_SYSVAR(index_stat_enable),
          MYSQL_SYSVAR(join_pushdown),
          MYSQL_SYSVAR(read_backup),
          MYSQL_SYSVAR(show_foreign_key_mock_tables),
          MYSQL_SYSVAR(table_no_logging),
          MYSQL_SYSVAR(table_temporary),
          MYSQL_SYSVAR(use_copying_alter_table),
          MYSQL_SYSVAR(use_exact_count),
          MYSQL_SYSVAR(use_transactions),
          MYSQL_SYSVAR(batch_size),
          MYSQL_SYSVAR(blob_read_batch_bytes),
          MYSQL_SYSVAR(blob_write_batch_bytes),
          MYSQL_SYSVAR(data_node_neighbour),
          MYSQL_SYSVAR(optimization_delay),
          MYSQL_SYSVAR(optimized_node_selection)};
}

}  // namespace ndb::mariadb::settings
