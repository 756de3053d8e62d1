#include "log_settings.h"

#include <rpl_filter.h>
#include <slave.h>

#include "admin/config.h"
#include "config/settings.h"
#include "connections.h"

namespace ndb::mariadb {
namespace {

my_bool log_bin_value = FALSE;

// NOLINTNEXTLINE: MariaDB's macro
MYSQL_SYSVAR_BOOL(log_bin, log_bin_value, PLUGIN_VAR_READONLY | PLUGIN_VAR_OPCMDARG,
                  "The binary log has the changes of the whole cluster, and nothing else", nullptr, nullptr, FALSE);

Failure log_needs(const std::string& what) { return {Error::not_supported, "ndb_log_bin needs " + what}; }

}  // namespace

st_mysql_sys_var* log_bin_variable() { return MYSQL_SYSVAR(log_bin); }
bool logs_cluster() { return log_bin_value != 0; }
bool logs_own_writes() { return mysql_bin_log.is_open() && !logs_cluster(); }

Failure check_server_can_log() {
  if (!mysql_bin_log.is_open()) return log_needs("a binary log; add the line 'log_bin = binlog' to [mariadbd]");
  if (!binlog_filter->get_do_db()->is_empty() || !binlog_filter->get_ignore_db()->is_empty())
    return log_needs(
        "all databases; remove the lines 'binlog_do_db' and 'binlog_ignore_db', and filter on the replica");
  if (max_binlog_cache_size <= UINT32_MAX)
    return log_needs("room for a whole epoch; remove the line 'max_binlog_cache_size'");
  return {};
}

Failure check_cluster_can_log(const meta::Catalog& catalog) {
  if (catalog.feature_level < meta::kLevelWithSqlServers) return log_needs("feature level 11; run 'ndb-mgm upgrade'");
  admin::Client management;
  management.connectstring = connectstring_with_node_id();
  const auto stored = admin::read_config(management);
  if (!stored) return {};
  for (const auto& [id, node] : catalog.nodes) {
    const config::Node* section = stored->config.find(id);
    if (node.type != meta::NodeType::data || section == nullptr) continue;
    const config::Settings values = config::settings_of(stored->config, *section);
    if (values.diskless) return log_needs("redo logs; remove the line 'Diskless' from the cluster's configuration");
    if (!values.before_images) return log_needs("before images; run 'ndb-config set FeedBeforeImages=1'");
  }
  return {};
}

// What a replica applies to the cluster comes back through the feed.
void silence_new_sessions() {
  if (!logs_cluster()) return;
  global_system_variables.sql_log_bin = 0;
  global_system_variables.option_bits &= ~OPTION_BIN_LOG;
  opt_log_slave_updates = 0;
}

void silence_session(THD* thd) {
  if (!logs_cluster() || thd->thread_id == 0) return;
  thd->variables.sql_log_bin = 0;
  thd->set_binlog_bit();
}

}  // namespace ndb::mariadb
