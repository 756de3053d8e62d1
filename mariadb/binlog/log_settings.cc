#include "log_settings.h"

#include <rpl_filter.h>
#include <semisync_master.h>
#include <set_var.h>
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

std::string ignored_setting(std::string_view name, ulonglong value) {
  const std::pair<std::string_view, bool> ignored[] = {
      {"sql_log_bin", value == 0},
      {"binlog_format", value == BINLOG_FORMAT_STMT},
      {"binlog_row_image", value != BINLOG_ROW_IMAGE_FULL},
      {"binlog_alter_two_phase", value != 0},
      {"binlog_annotate_row_events", value != 0},
      {"skip_replication", value != 0},
      {"gtid_domain_id", value != 0},
      {"server_id", true},
      {"gtid_seq_no", value != 0},
      {"rpl_semi_sync_master_enabled", value != 0},
  };
  if (std::ranges::count(ignored, std::pair(name, true)) == 0) return {};
  return fmt::format("{} has no effect with ndb_log_bin, which writes the same log of whole rows on all servers", name);
}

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

void log_ignored_settings() {
  const system_variables& global = global_system_variables;
  for (const std::string& warning :
       {ignored_setting("binlog_format", global.binlog_format),
        ignored_setting("binlog_row_image", global.binlog_row_image),
        ignored_setting("binlog_alter_two_phase", global.binlog_alter_two_phase != 0),
        ignored_setting("gtid_domain_id", global.gtid_domain_id),
        ignored_setting("rpl_semi_sync_master_enabled", rpl_semi_sync_master_enabled != 0)}) {
    if (!warning.empty()) sql_print_warning("NDB: %s", warning.c_str());
  }
}

void warn_of_ignored_log_settings(THD* thd) {
  LEX& lex = *thd->lex;
  if (lex.sql_command == SQLCOM_END || thd->slave_thread) return;
  for (set_var_base& item : items_of(lex.sql_command == SQLCOM_SET_OPTION ? lex.var_list : lex.stmt_var_list)) {
    if (!item.is_system()) continue;
    const auto& assignment = static_cast<set_var&>(item);
    if (assignment.value == nullptr) continue;                                                    // DEFAULT
    if (assignment.type == OPT_GLOBAL && view_of(assignment.var->name) == "server_id") continue;  // it has other uses
    const std::string warning = ignored_setting(view_of(assignment.var->name), assignment.save_result.ulonglong_value);
    if (!warning.empty()) warn(thd, warning);
  }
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
