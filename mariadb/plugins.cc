// The plugins of ha_ndb.so, and the calls that MariaDB makes to the engine as a whole.
#include "backlog.h"
#include "connections.h"
#include "database_statements.h"
#include "ddl_recovery.h"
#include "discovery.h"
#include "durability.h"
#include "disk_data.h"
#include "duty_thread.h"
#include "engine_alias.h"
#include "errors.h"
#include "file_list.h"
#include "group_handler.h"
#include "guarded_handler.h"
#include "ha_ndb.h"
#include "ineffective_settings.h"
#include "info_engine.h"
#include "innodb_options.h"
#include "log_settings.h"
#include "log_thread.h"
#include "logins.h"
#include "mysql_collations.h"
#include "named_locks.h"
#include "object_list.h"
#include "object_thread.h"
#include "partitions.h"
#include "rewriter.h"
#include "sequence.h"
#include "settings.h"
#include "statement_hooks.h"
#include "status.h"
#include "table_status.h"
#include "temporary_table.h"
#include "transaction_list.h"
#include "stage_hook.h"
#include "uuid_short.h"

namespace ndb::mariadb {
namespace {

using Mark = ndb::handler::Transaction::Mark;

void set_transaction_calls(handlerton* engine) {
  engine->prepare = transaction_call([](THD* thd, bool all) { return Session::of(thd).prepare(all); });
  engine->commit = transaction_call([](THD* thd, bool all) { return Session::of(thd).commit(all); });
  if (opt_bin_log)
    engine->commit_ordered = transaction_call([](THD* thd, bool) { Session::of(thd).log_position().note_logged(); });
  engine->rollback = transaction_call([](THD* thd, bool all) { return Session::of(thd).roll_back(all); });
  // A savepoint is not released: MariaDB may release one and keep later ones.
  engine->savepoint_offset = sizeof(Mark);
  engine->savepoint_set = transaction_call([](THD* thd, void* place) {
    Mark mark = 0;
    const int status = Session::of(thd).set_savepoint(&mark);
    std::memcpy(place, &mark, sizeof mark);
    return status;
  });
  engine->savepoint_rollback = transaction_call(
      [](THD* thd, void* place) { return Session::of(thd).roll_back_to(load<Mark>(static_cast<const char*>(place))); });
  engine->savepoint_rollback_can_release_mdl =
      transaction_call([](THD* thd) { return !Session::of(thd).transaction().writes().has_changes(); });
}

void set_calls(handlerton* engine) {
  engine->create = [](handlerton* h, TABLE_SHARE* share, MEM_ROOT* root) -> ::handler* {
    if (is_temporary_table(share) && !check_temporary_table(*share)) return new_temporary_handler(share, root);
    if (share != nullptr && share->sequence != nullptr) return new_sequence_handler(h, share, root);
    return new (root) GuardedHandler(h, share);
  };
  engine->create_group_by = create_group_handler;
  set_transaction_calls(engine);
  engine->check_version = [](handlerton*, const char*, const LEX_CUSTRING* version, ulonglong) {
    return guarded([&] { return cluster_has_definition(view_of(version->str, version->length)) ? 0 : 1; }, 1);
  };
  engine->drop_table = [](handlerton*, const char* path) {
    return is_temporary_path(path) ? drop_temporary_table(path) : drop_table(path);
  };
  engine->drop_database = drop_database;
  engine->discover_table = discover_table;
  engine->discover_table_names = discover_table_names;
  engine->discover_table_existence = discover_table_existence;
  engine->show_status = show_status;
  engine->partition_flags = partition_abilities;
  engine->alter_table_flags = [](alter_table_operations) -> alter_table_operations {
    return HA_PARTITION_FUNCTION_SUPPORTED;
  };
  engine->field_options = column_options;
  engine->table_options = innodb_table_options;
  engine->flags = HTON_SUPPORTS_FOREIGN_KEYS | HTON_SUPPORTS_EXTENDED_KEYS;
}

void join_cluster() {
  log_thread().start();
  object_thread().start();
  duty_thread().start();
  membership().start();
}

void leave_cluster() {
  log_thread().stop();
  duty_thread().stop();
  object_thread().stop();
  membership().stop();
}

// The engine needs both plugins, since `ndb` has the variables. They start in either order, and INSTALL SONAME tells
// the first that the recovery is over before the second has started.
class Startup {
 public:
  // Each of these three returns false if the start has failed.
  bool note_variables() {
    has_variables_ = true;
    return proceed();
  }
  bool note_recovery() {
    if (!has_variables_ && mysqld_server_started == 0) {
      sql_print_error("NDB: the plugin ndbcluster needs the plugin ndb; load all of ha_ndb, or none of it");
      unireg_abort(1);
    }
    is_recovered_ = true;
    return proceed();
  }
  bool proceed();
  bool has_hooks() const { return has_hooks_; }

 private:
  bool has_variables_ = false, is_recovered_ = false, has_hooks_ = false, has_joined_ = false;
} startup;

void set_hooks_and_connect() {
  silence_new_sessions();
  add_mysql_collations();
  report_partitioned_tables(true);
  list_disk_files(true);
  replace_lock_functions();
  replace_uuid_short(true);
  catch_up_before_logins(true);
  hear_of_stages(true);
  backlog().start();
  connections().start();
}

bool Startup::proceed() {
  if (!has_variables_ || ndbcluster_hton == nullptr) return true;
  if (!std::exchange(has_hooks_, true) && !contain(set_hooks_and_connect)) return false;
  if (!is_recovered_ || std::exchange(has_joined_, true)) return true;
  contain(durability::start);
  list_transactions(true);
  contain(log_ineffective_settings);
  contain(end_recovery);
  contain(join_cluster);
  return true;
}

// True: the session has an error.
bool refuse_lone_plugin() {
  const THD* thd = current_thd;
  if (thd == nullptr || thd->lex->sql_command != SQLCOM_INSTALL_PLUGIN || thd->lex->comment.str == nullptr)
    return false;
  my_printf_error(ER_CANT_INITIALIZE_UDF, "the engine needs all its plugins; use INSTALL SONAME 'ha_ndb'", MYF(0));
  return true;
}

int start_ndbcluster(void* handle) {
  if (refuse_lone_plugin()) return 1;
  ndbcluster_hton = static_cast<handlerton*>(handle);
  set_calls(ndbcluster_hton);
  ndbcluster_hton->close_connection = transaction_call([](THD* thd) { return Session::close(thd), 0; });
  ndbcluster_hton->signal_ddl_recovery_done = [](handlerton*) { return startup.note_recovery() ? 0 : 1; };
  ndbcluster_hton->flush_logs = [](handlerton*) { return durability::flush(), false; };
  ndbcluster_hton->pre_shutdown = [] { contain(leave_cluster); };
  ndbcluster_hton->start_consistent_snapshot =
      transaction_call([](THD* thd) { return Session::of(thd).begin_snapshot(), 0; });
  guard_engine(ndbcluster_hton);
  if (!startup.proceed()) return 1;
  start_aliased_engine();
  return 0;
}

int stop_ndbcluster(void*) {
  stop_aliased_engine();
  return 0;
}

int start_ndb(void* handle) {
  if (refuse_lone_plugin() || !startup.note_variables()) return 1;
  start_alias(static_cast<handlerton*>(handle));
  return 0;
}

int stop_ndb(void*) {
  contain([] {
    if (!startup.has_hooks()) return;
    hear_of_stages(false);
    leave_cluster();
    backlog().stop();
    connections().stop();
    catch_up_before_logins(false);
    replace_uuid_short(false);
    restore_lock_functions();
    list_transactions(false);
    list_disk_files(false);
    report_partitioned_tables(false);
    remove_mysql_collations();
  });
  stop_alias();
  return 0;
}

// MariaDB starts the plugins of other types after the engines.
template <int (*kStart)(void*)>
int start_with_engine(void* handle) {
  return startup.has_hooks() ? kStart(handle) : 1;
}

st_mysql_storage_engine storage_engine = {MYSQL_HANDLERTON_INTERFACE_VERSION};

st_mysql_information_schema information_table = {MYSQL_INFORMATION_SCHEMA_INTERFACE_VERSION};

constexpr st_maria_plugin plugin(int type, void* interface, const char* name, const char* description,
                                 int (*start)(void*) = nullptr, int (*stop)(void*) = nullptr,
                                 st_mysql_show_var* status = nullptr, st_mysql_sys_var** variables = nullptr) {
  return {type,   interface, name,  "The ndb-tools authors",      description, PLUGIN_LICENSE_GPL, start, stop, 0x0102,
          status, variables, "1.2", MariaDB_PLUGIN_MATURITY_GAMMA};
}

}  // namespace
}  // namespace ndb::mariadb

using namespace ndb::mariadb;  // NOLINT

// clang-format off
maria_declare_plugin(ndb)
  plugin(MYSQL_STORAGE_ENGINE_PLUGIN, &storage_engine, "ndbcluster", "Tables in a replicated in-memory cluster",
         start_ndbcluster, stop_ndbcluster),
  plugin(MYSQL_STORAGE_ENGINE_PLUGIN, &storage_engine, "ndb", "The same as ndbcluster", start_ndb, stop_ndb,
         status_variables, settings::variables()),
  plugin(MYSQL_STORAGE_ENGINE_PLUGIN, &storage_engine, "ndbinfo", "The state of the cluster, as read-only tables",
         start_info_engine),
  plugin(MYSQL_AUDIT_PLUGIN, &rewriter, "ndb_rewriter", "Gives statements of NDB their plain spelling",
         start_with_engine<guard_audit_plugin<rewriter>>),
  plugin(MYSQL_AUDIT_PLUGIN, &synchroniser, "ndb_sync", "Shares definitions with the other servers",
         start_with_engine<guard_audit_plugin<synchroniser>>),
  plugin(MYSQL_INFORMATION_SCHEMA_PLUGIN, &information_table, "ndb_objects", "Shared and local objects",
         start_with_engine<start_object_list>)
maria_declare_plugin_end;
// clang-format on
