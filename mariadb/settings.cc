#include "settings.h"

#include "durability.h"
#include "ignored_settings.h"
#include "innodb_settings.h"
#include "log_settings.h"
#include "database_statements.h"
#include "snapshot_isolation.h"
#include "stop_points.h"
#include "table_copy.h"
#include <thread>

#include "disk_data.h"

namespace ndb::mariadb::settings {
namespace {

char* connectstring_value = nullptr;
char* search_path_value = nullptr;
char* share_existing_value = nullptr;
uint connections_value = 0, wait_connected_value = 0, lease_value = 0, node_id_value = 0;
ulonglong row_cache_value = 0;
constexpr uint kLockWaitDefault = 50;
constexpr int kAtStart = PLUGIN_VAR_READONLY | PLUGIN_VAR_RQCMDARG;

// NOLINTBEGIN: MariaDB's macros
MYSQL_SYSVAR_STR(connectstring, connectstring_value, kAtStart, "The cluster's management servers: host[:port][,..]",
                 nullptr, nullptr, "localhost:1186");
MYSQL_SYSVAR_STR(tls_search_path, search_path_value, kAtStart, "The directory of this server's client certificate",
                 nullptr, nullptr, "");
MYSQL_SYSVAR_UINT(nodeid, node_id_value, kAtStart, "The node id of a [mysqld] section that this server uses; 0 = none",
                  nullptr, nullptr, 0, 0, limits::kNodeIdMax, 0);
MYSQL_SYSVAR_UINT(connections, connections_value, kAtStart,
                  "Connections to the cluster at the start; sessions add more. 0 = by processors and max_connections",
                  nullptr, nullptr, 0, 0, 64, 0);
MYSQL_SYSVAR_ULONGLONG(row_cache_size, row_cache_value, PLUGIN_VAR_RQCMDARG,
                       "Bytes for the rows of tables that are often read by key and rarely written; 0 = none", nullptr,
                       nullptr, 32ULL << 20, 0, 1ULL << 30, 0);
MYSQL_SYSVAR_UINT(wait_connected, wait_connected_value, kAtStart,
                  "Seconds that the server's start waits for the cluster before it goes on without it", nullptr,
                  nullptr, 5, 0, 3600, 0);
MYSQL_SYSVAR_UINT(definition_lease, lease_value, kAtStart, "Accepted for existing option files; it has no effect",
                  nullptr, nullptr, 60, 0, 10000, 0);
MYSQL_THDVAR_UINT(autoincrement_prefetch_sz, PLUGIN_VAR_RQCMDARG,
                  "AUTO_INCREMENT numbers that the server takes in advance; with 1, numbers ascend across servers",
                  nullptr, nullptr, 1, 1, 65536, 0);
MYSQL_THDVAR_UINT(
    lock_wait_timeout, PLUGIN_VAR_RQCMDARG,
    "Seconds for which a statement waits for a row lock, or is repeated after a temporary error; while it "
    "has its default, innodb_lock_wait_timeout counts",
    nullptr, nullptr, kLockWaitDefault, 0, 86400, 0);
MYSQL_THDVAR_BOOL(isolation_levels, PLUGIN_VAR_OPCMDARG,
                  "Transactions have the isolation level that they ask for; OFF = as in NDB, each read sees the newest "
                  "committed rows, and TransactionDeadlockDetectionTimeout ends waits for locks",
                  nullptr, nullptr, TRUE);
MYSQL_THDVAR_BOOL(condition_pushdown, PLUGIN_VAR_OPCMDARG, "Data nodes evaluate the conditions that they can", nullptr,
                  nullptr, TRUE);
MYSQL_THDVAR_BOOL(shortcuts, PLUGIN_VAR_OPCMDARG,
                  "The engine pushes work to the data nodes, and reads and writes in batches; OFF = row by row",
                  nullptr, nullptr, TRUE);
MYSQL_THDVAR_BOOL(aggregate_pushdown, PLUGIN_VAR_OPCMDARG, "Data nodes compute the aggregates that they can", nullptr,
                  nullptr, TRUE);
MYSQL_THDVAR_STR(disk_data, PLUGIN_VAR_NOCMDOPT | PLUGIN_VAR_MEMALLOC,
                 "Setting it runs a statement about a tablespace or a log file group", run_disk_statement, nullptr,
                 nullptr);
const char* reported_engine_names[] = {"NDB", "InnoDB", nullptr};
TYPELIB reported_engine_choices = choices_of(reported_engine_names);
MYSQL_THDVAR_ENUM(reported_engine, PLUGIN_VAR_RQCMDARG, "The engine that lists of tables name for NDB tables", nullptr,
                  nullptr, 0, &reported_engine_choices);
const char* local_table_names[] = {"WARN", "ALLOW", "NDB", "REFUSE", nullptr};
TYPELIB local_table_choices = choices_of(local_table_names);
MYSQL_THDVAR_ENUM(local_tables, PLUGIN_VAR_RQCMDARG,
                  "A new table of another engine in a shared database: REFUSE, WARN, ALLOW, or NDB = InnoDB, MyISAM "
                  "and Aria mean NDB. With REFUSE, a table that names no engine goes to the cluster",
                  nullptr, nullptr, static_cast<ulong>(LocalTables::refuse), &local_table_choices);
MYSQL_THDVAR_BOOL(allow_mixed_commits, PLUGIN_VAR_OPCMDARG,
                  "A transaction may write to the cluster and to another engine, although a failure can divide it",
                  nullptr, nullptr, FALSE);
MYSQL_THDVAR_BOOL(share_objects, PLUGIN_VAR_OPCMDARG,
                  "New databases hold on all servers, with their views, triggers, routines and events", nullptr,
                  nullptr, TRUE);
MYSQL_THDVAR_BOOL(share_accounts, PLUGIN_VAR_OPCMDARG,
                  "New accounts and roles hold on all servers, as if they were granted NDB_STORED_USER", nullptr,
                  nullptr, FALSE);
MYSQL_THDVAR_BOOL(allow_copying_alter_table, PLUGIN_VAR_OPCMDARG,
                  "ALTER TABLE may make the writers of all servers wait even without ALGORITHM=COPY", nullptr, nullptr,
                  TRUE);
MYSQL_THDVAR_BOOL(explain_alter, PLUGIN_VAR_NOCMDOPT,
                  "ALTER TABLE of a table of the cluster only reports its plan, as an error", nullptr, nullptr, FALSE);
MYSQL_THDVAR_BOOL(share_read_lock, PLUGIN_VAR_OPCMDARG,
                  "FLUSH TABLES WITH READ LOCK and BACKUP STAGE stop the commits of all servers", nullptr, nullptr,
                  TRUE);
MYSQL_THDVAR_BOOL(share_locks, PLUGIN_VAR_OPCMDARG, "GET_LOCK() holds on all servers", nullptr, nullptr, TRUE);
MYSQL_SYSVAR_STR(share_existing, share_existing_value, PLUGIN_VAR_NOCMDOPT | PLUGIN_VAR_MEMALLOC,
                 "Setting it to a database shares that and its local objects; * stands for all shared databases",
                 share_existing_objects, nullptr, nullptr);
// NOLINTEND

const InnodbSetting innodb_rollback_on_timeout("innodb_rollback_on_timeout");
const InnodbSetting innodb_lock_wait("innodb_lock_wait_timeout");

}  // namespace

TYPELIB choices_of(std::span<const char*> names) {
  TYPELIB choices{};
  choices.count = static_cast<uint>(names.size() - 1);
  choices.name = "";
  choices.type_names = names.data();
  return choices;
}

st_mysql_sys_var** variables() {
  static std::vector<st_mysql_sys_var*> all = ignored_variables();
  if (all.back() != nullptr) all.push_back(log_bin_variable());
  if (all.back() != nullptr) std::ranges::copy(durability::variables(), std::back_inserter(all));
  if (all.back() != nullptr) std::ranges::copy(snapshot_isolation::variables(), std::back_inserter(all));
  if (all.back() != nullptr) std::ranges::copy(stop_point_variables(), std::back_inserter(all));
  if (all.back() != nullptr)
    all.insert(all.end(), {MYSQL_SYSVAR(connectstring),
                           MYSQL_SYSVAR(tls_search_path),
                           MYSQL_SYSVAR(connections),
                           MYSQL_SYSVAR(row_cache_size),
                           MYSQL_SYSVAR(wait_connected),
                           MYSQL_SYSVAR(definition_lease),
                           MYSQL_SYSVAR(autoincrement_prefetch_sz),
                           MYSQL_SYSVAR(lock_wait_timeout),
                           MYSQL_SYSVAR(isolation_levels),
                           MYSQL_SYSVAR(condition_pushdown),
                           MYSQL_SYSVAR(shortcuts),
                           MYSQL_SYSVAR(disk_data),
                           MYSQL_SYSVAR(aggregate_pushdown),
                           MYSQL_SYSVAR(local_tables),
                           MYSQL_SYSVAR(allow_mixed_commits),
                           MYSQL_SYSVAR(share_objects),
                           MYSQL_SYSVAR(share_accounts),
                           MYSQL_SYSVAR(share_locks),
                           MYSQL_SYSVAR(share_read_lock),
                           MYSQL_SYSVAR(allow_copying_alter_table),
                           MYSQL_SYSVAR(share_existing),
                           MYSQL_SYSVAR(nodeid),
                           MYSQL_SYSVAR(reported_engine),
                           MYSQL_SYSVAR(explain_alter),
                           nullptr});
  return all.data();
}

std::string connectstring() { return connectstring_value == nullptr ? "" : connectstring_value; }
NodeId node_id() { return static_cast<NodeId>(node_id_value); }
std::string tls_search_path() { return search_path_value == nullptr ? "" : search_path_value; }

// One connection keeps about eight processors busy, and has room for the transactions and scans of 256 sessions.
unsigned connections() {
  if (connections_value != 0) return connections_value;
  const auto by_sessions = static_cast<unsigned>((max_connections + 255) / 256);
  return std::clamp(std::max(std::thread::hardware_concurrency() / 8, by_sessions), 1u, 64u);
}

std::size_t row_cache_bytes() { return row_cache_value; }
Time wait_connected() { return wait_connected_value * kSecond; }
// A definition is durable at once, so the rows that it copies must be, too: their original goes next.
bool durable(THD* thd) {
  if (TableCopy::of(thd) != nullptr) return false;  // the exchange waits for the disks
  return durability::is_wanted(thd) || has_trait(*thd->lex, kMayCopyTable);
}
unsigned prefetched_numbers(THD* thd) { return THDVAR(thd, autoincrement_prefetch_sz); }
// NOWAIT and WAIT n set InnoDB's variable and the server's own for the statement. The latter is about metadata locks,
// so it counts only where the former does not, and in the engine's background sessions.
Time lock_wait_timeout(THD* thd) {
  const ulonglong own = THDVAR(thd, lock_wait_timeout);
  if (own == kLockWaitDefault && has_isolation_levels(thd) && thd->system_thread != SYSTEM_THREAD_GENERIC) {
    if (const auto seconds = innodb_lock_wait.number(thd)) return static_cast<Time>(*seconds) * kSecond;
  }
  return static_cast<Time>(std::min<ulonglong>(own, thd->variables.lock_wait_timeout)) * kSecond;
}
bool rolls_back_on_timeout() { return innodb_rollback_on_timeout.is_on(nullptr); }

LocalTables local_tables(THD* thd) { return static_cast<LocalTables>(THDVAR(thd, local_tables)); }
bool allows_mixed_commits(THD* thd) { return THDVAR(thd, allow_mixed_commits) != 0; }
bool reports_innodb(THD* thd) { return THDVAR(thd, reported_engine) != 0; }
bool shares_objects(THD* thd) { return THDVAR(thd, share_objects) != 0; }
bool shares_accounts(THD* thd) { return THDVAR(thd, share_accounts) != 0; }
bool allows_copying_alter(THD* thd) { return THDVAR(thd, allow_copying_alter_table) != 0; }
bool explains_alter(THD* thd) {
  return THDVAR(thd, explain_alter) != 0 && has_trait(*thd->lex, kAltersTable) && !thd->slave_thread;
}
bool shares_read_lock(THD* thd) { return THDVAR(thd, share_read_lock) != 0; }
bool shares_locks(THD* thd) { return THDVAR(thd, share_locks) != 0; }

std::string stop_word_table(THD* thd) {
  for (const std::string_view name : {"innodb_ft_user_stopword_table", "innodb_ft_server_stopword_table"}) {
    if (const auto table = InnodbSetting(name).text(thd)) return *table;
  }
  return {};
}

meta::FullTextIndex fulltext_rules(THD* thd) {
  meta::FullTextIndex rules;
  if (const auto size = InnodbSetting("innodb_ft_min_token_size").number(thd))
    rules.shortest = static_cast<std::uint8_t>(*size);
  if (const auto size = InnodbSetting("innodb_ft_max_token_size").number(thd))
    rules.longest = static_cast<std::uint8_t>(*size);
  rules.skips_stop_words = InnodbSetting("innodb_ft_enable_stopword").number(thd).value_or(1) != 0;
  return rules;
}

bool has_isolation_levels(THD* thd) { return THDVAR(thd, isolation_levels) != 0; }
bool pushes_conditions(THD* thd) { return THDVAR(thd, condition_pushdown) != 0; }
bool takes_shortcuts(THD* thd) { return THDVAR(thd, shortcuts) != 0; }
bool pushes_aggregates(THD* thd) { return THDVAR(thd, aggregate_pushdown) != 0; }

}  // namespace ndb::mariadb::settings
