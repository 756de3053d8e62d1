#include "info/tables.h"

#include "base/check.h"
#include "info/rows.h"

namespace ndb::info {

namespace {

std::vector<Table> tables_up_to_files() {
  using enum Type;
  // clang-format off
  return {
      {"cluster_locks",
       {{"node_id"}, {"block_instance"}, {"tableid"}, {"fragmentid"}, {"rowid"}, {"transid"}, {"mode", text},
        {"state", text}, {"detail", text}, {"op", text}, {"duration_millis"}, {"lock_num"}, {"waiting_for"}},
       fill_cluster_locks},
      {"config_nodes",
       {{"node_id"}, {"node_type", text}, {"node_hostname", text}},
       fill_config_nodes},
      {"config_params",
       {{"param_number"}, {"param_name", text}, {"param_description", text}, {"param_type", text},
        {"param_default", text}, {"param_min", text}, {"param_max", text}, {"param_mandatory"},
        {"param_status", text}},
       fill_config_params},
      {"config_values",
       {{"node_id"}, {"config_param"}, {"config_value", text}},
       fill_config_values},
      {"counters",
       {{"node_id"}, {"block_name", text}, {"block_instance"}, {"counter_id"}, {"counter_name", text}, {"val"}},
       fill_counters},
      {"dict_obj_info",
       {{"type"}, {"id"}, {"version"}, {"state"}, {"parent_obj_type"}, {"parent_obj_id"}, {"fq_name", text}},
       fill_dict_obj_info},
      {"dictionary_tables",
       {{"table_id"}, {"database_name", text}, {"table_name", text}, {"status", text}, {"attributes"},
        {"primary_key_cols"}, {"primary_key", text}, {"storage", text}, {"logging"}, {"dynamic"}, {"read_backup"},
        {"fully_replicated"}, {"checksum"}, {"row_size"}, {"min_rows"}, {"max_rows"}, {"tablespace"},
        {"fragment_type", text}, {"hash_map", text}, {"fragments"}, {"partitions"}, {"partition_balance", text},
        {"contains_GCI"}, {"single_user_mode", text}, {"force_var_part"}, {"GCI_bits"}, {"author_bits"}},
       fill_dictionary_tables},
      {"diskpagebuffer",
       {{"node_id"}, {"block_instance"}, {"pages_written"}, {"pages_written_lcp"}, {"pages_read"}, {"log_waits"},
        {"page_requests_direct_return"}, {"page_requests_wait_queue"}, {"page_requests_wait_io"}, {"cache_bytes"},
        {"cache_used_bytes"}, {"cleaned_segments"}, {"cleaned_bytes"}, {"scrubbed_bytes"}, {"damaged_rows"},
        {"repaired_rows"}},
       fill_diskpagebuffer},
      {"files",
       {{"id"}, {"type", text}, {"name", text}, {"parent"}, {"parent_name", text}, {"free_extents"}, {"total_extents"},
        {"extent_size"}, {"initial_size"}, {"maximum_size"}, {"autoextend_size"}, {"state", text}, {"used_bytes"},
        {"live_bytes"}},
       fill_files},
  };
  // clang-format on
}

std::vector<Table> tables_from_jobs() {
  using enum Type;
  // clang-format off
  return {
      {"jobs",
       {{"job_id"}, {"kind", text}, {"state", text}, {"phase", text}, {"table_name", text}, {"tables_total"},
        {"tables_moved"}, {"percent"}, {"rows_to_move"}, {"rows_moved"}, {"rows_per_second"}, {"seconds_left"},
        {"paused"}, {"started"}, {"error"}, {"detail", text}},
       fill_jobs},
      {"logspaces",
       {{"node_id"}, {"log_type", text}, {"log_id"}, {"log_part"}, {"total"}, {"used"}},
       fill_logspaces},
      {"membership",
       {{"node_id"}, {"group_id"}, {"left_node"}, {"right_node"}, {"president"}, {"successor"}, {"succession_order"},
        {"Conf_HB_order"}, {"arbitrator"}, {"arb_ticket", text}, {"arb_state", text}, {"arb_connected", text},
        {"connected_rank1_arbs", text}, {"connected_rank2_arbs", text}},
       fill_membership},
      {"memory_per_fragment",
       {{"fq_name", text}, {"parent_fq_name", text}, {"type", text}, {"table_id"}, {"node_id"}, {"block_instance"},
        {"fragment_num"}, {"fixed_elem_alloc_bytes"}, {"fixed_elem_free_bytes"}, {"fixed_elem_size_bytes"},
        {"fixed_elem_count"}, {"fixed_elem_free_count"}, {"var_elem_alloc_bytes"}, {"var_elem_free_bytes"},
        {"var_elem_count"}, {"hash_index_alloc_bytes"}},
       fill_memory_per_fragment},
      {"memoryusage",
       {{"node_id"}, {"memory_type", text}, {"used"}, {"used_pages"}, {"total"}, {"total_pages"}},
       fill_memoryusage},
      {"nodes",
       {{"node_id"}, {"uptime"}, {"status", text}, {"start_phase"}, {"config_generation"}},
       fill_nodes},
      {"processes",
       {{"node_id"}, {"node_type", text}, {"node_version", text}, {"process_id"}, {"angel_process_id"},
        {"process_name", text}, {"service_URI", text}},
       fill_processes},
      {"table_distribution_status",
       {{"node_id"}, {"table_id"}, {"tab_copy_status", text}, {"tab_update_status", text}, {"tab_lcp_status", text},
        {"tab_status", text}, {"tab_storage", text}, {"tab_partitions"}, {"tab_fragments"}, {"current_scan_count"},
        {"scan_count_wait"}, {"is_reorg_ongoing"}},
       fill_table_distribution_status},
      {"table_fragments",
       {{"node_id"}, {"table_id"}, {"partition_id"}, {"fragment_id"}, {"partition_order"}, {"log_part_id"},
        {"no_of_replicas"}, {"current_primary"}, {"preferred_primary"}, {"current_first_backup"},
        {"current_second_backup"}, {"current_third_backup"}, {"num_alive_replicas"}, {"num_dead_replicas"},
        {"num_lcp_replicas"}},
       fill_table_fragments},
  };
  // clang-format on
}

std::vector<Table> tables_of_traffic() {
  using enum Type;
  // clang-format off
  return {
      {"cluster_operations",
       {{"node_id"}, {"block_instance"}, {"transid"}, {"operation_type", text}, {"state", text}, {"tableid"},
        {"fragmentid"}, {"client_node_id"}, {"client_block_ref"}, {"tc_node_id"}, {"tc_block_no"},
        {"tc_block_instance"}},
       fill_cluster_operations},
      {"cluster_transactions",
       {{"node_id"}, {"block_instance"}, {"transid"}, {"state", text}, {"count_operations"},
        {"outstanding_operations"}, {"inactive_seconds"}, {"client_node_id"}, {"client_block_ref"}},
       fill_cluster_transactions},
      {"locks_per_fragment",
       {{"fq_name", text}, {"parent_fq_name", text}, {"type", text}, {"table_id"}, {"node_id"}, {"block_instance"},
        {"fragment_num"}, {"ex_req"}, {"ex_imm_ok"}, {"ex_wait_ok"}, {"ex_wait_fail"}, {"sh_req"}, {"sh_imm_ok"},
        {"sh_wait_ok"}, {"sh_wait_fail"}, {"wait_ok_millis"}, {"wait_fail_millis"}},
       fill_locks_per_fragment},
      {"operations_per_fragment",
       {{"fq_name", text}, {"parent_fq_name", text}, {"type", text}, {"table_id"}, {"node_id"}, {"block_instance"},
        {"fragment_num"}, {"tot_key_reads"}, {"tot_key_inserts"}, {"tot_key_updates"}, {"tot_key_writes"},
        {"tot_key_deletes"}, {"tot_key_refs"}, {"tot_key_attrinfo_bytes"}, {"tot_key_keyinfo_bytes"},
        {"tot_key_prog_bytes"}, {"tot_key_inst_exec"}, {"tot_key_bytes_returned"}, {"tot_frag_scans"},
        {"tot_scan_rows_examined"}, {"tot_scan_rows_returned"}, {"tot_scan_bytes_returned"}, {"tot_scan_prog_bytes"},
        {"tot_scan_bound_bytes"}, {"tot_scan_inst_exec"}, {"tot_qd_frag_scans"}, {"conc_frag_scans"},
        {"conc_qd_frag_scans"}, {"tot_commits"}},
       fill_operations_per_fragment},
      {"tc_time_track_stats",
       {{"node_id"}, {"block_number"}, {"block_instance"}, {"comm_node_id"}, {"upper_bound"}, {"scans"},
        {"scan_errors"}, {"scan_fragments"}, {"scan_fragment_errors"}, {"transactions"}, {"transaction_errors"},
        {"read_key_ops"}, {"write_key_ops"}, {"index_key_ops"}, {"key_op_errors"}},
       fill_tc_time_track_stats},
  };
  // clang-format on
}

std::vector<Table> tables_of_usage() {
  using enum Type;
  // clang-format off
  return {
      {"cpustat",
       {{"node_id"}, {"thr_no"}, {"OS_user"}, {"OS_system"}, {"OS_idle"}, {"thread_exec"}, {"thread_sleeping"},
        {"thread_spinning"}, {"thread_send"}, {"thread_buffer_full"}, {"elapsed_time"}},
       fill_cpustat},
      {"disk_write_speed_aggregate",
       {{"node_id"}, {"thr_no"}, {"backup_lcp_speed_last_sec"}, {"redo_speed_last_sec"},
        {"backup_lcp_speed_last_10sec"}, {"redo_speed_last_10sec"}, {"std_dev_backup_lcp_speed_last_10sec"},
        {"std_dev_redo_speed_last_10sec"}, {"backup_lcp_speed_last_60sec"}, {"redo_speed_last_60sec"},
        {"std_dev_backup_lcp_speed_last_60sec"}, {"std_dev_redo_speed_last_60sec"}, {"slowdowns_due_to_io_lag"},
        {"slowdowns_due_to_high_cpu"}, {"disk_write_speed_set_to_min"}, {"current_target_disk_write_speed"}},
       fill_disk_write_speed_aggregate},
      {"logbuffers",
       {{"node_id"}, {"log_type", text}, {"log_id"}, {"log_part"}, {"total"}, {"used"}},
       fill_logbuffers},
      {"resources",
       {{"node_id"}, {"resource_name", text}, {"reserved"}, {"used"}, {"max"}, {"spare"}},
       fill_resources},
      {"restart_info",
       {{"node_id"}, {"node_restart_status", text}, {"node_restart_status_int"}, {"secs_to_complete_node_failure"},
        {"secs_to_allocate_node_id"}, {"secs_to_include_in_heartbeat_protocol"},
        {"secs_until_wait_for_ndbcntr_master"}, {"secs_wait_for_ndbcntr_master"}, {"secs_to_get_start_permitted"},
        {"secs_to_wait_for_lcp_for_copy_meta_data"}, {"secs_to_copy_meta_data"}, {"secs_to_include_node"},
        {"secs_starting_node_to_request_local_recovery"}, {"secs_for_local_recovery"}, {"secs_restore_fragments"},
        {"secs_undo_disk_data"}, {"secs_exec_redo_log"}, {"secs_index_rebuild"},
        {"secs_to_synchronize_starting_node"}, {"secs_wait_lcp_for_restart"}, {"secs_wait_subscription_handover"},
        {"total_restart_secs"}},
       fill_restart_info},
      {"threads",
       {{"node_id"}, {"thr_no"}, {"thread_name", text}, {"thread_description", text}},
       fill_threads},
      {"threadstat",
       {{"node_id"}, {"thr_no"}, {"thr_nm", text}, {"c_loop"}, {"c_exec"}, {"c_wait"}, {"c_l_sent_prioa"},
        {"c_l_sent_priob"}, {"c_r_sent_prioa"}, {"c_r_sent_priob"}, {"os_tid"}, {"os_now"}, {"os_ru_utime"},
        {"os_ru_stime"}, {"os_ru_minflt"}, {"os_ru_majflt"}, {"os_ru_nvcsw"}, {"os_ru_nivcsw"}},
       fill_threadstat},
      {"transporters",
       {{"node_id"}, {"remote_node_id"}, {"status", text}, {"remote_address", text}, {"bytes_sent"},
        {"bytes_received"}, {"connect_count"}, {"overloaded"}, {"overload_count"}, {"slowdown"}, {"slowdown_count"}},
       fill_transporters},
  };
  // clang-format on
}

// The table of a server has the columns of the cluster's, behind the connection.
void add_server_table(std::vector<Table>* list, std::string_view like, Table table) {
  table.columns = std::ranges::find(*list, like, &Table::name)->columns;
  table.columns.insert(table.columns.begin(), Column{"mysql_connection_id"});
  list->push_back(std::move(table));
}

}  // namespace

std::span<const Table> tables() {
  static const std::vector<Table> all = [] {
    std::vector<Table> list = tables_up_to_files();
    for (const auto more : {tables_from_jobs, tables_of_traffic, tables_of_usage})
      std::ranges::move(more(), std::back_inserter(list));
    add_server_table(&list, "cluster_locks", {"server_locks", {}, fill_server_locks});
    add_server_table(&list, "cluster_operations", {"server_operations", {}, fill_server_operations});
    add_server_table(&list, "cluster_transactions", {"server_transactions", {}, fill_server_transactions});
    std::ranges::sort(list, {}, &Table::name);
    return list;
  }();
  return all;
}

const Table* find_table(std::string_view name) {
  const auto all = tables();
  const auto found = std::ranges::find_if(all, [&](const Table& t) { return same_name(t.name, name); });
  return found == all.end() ? nullptr : &*found;
}

Result<Contents> Table::read(const Sources& sources) const {
  Contents contents;
  if (Failure f = fill(sources, &contents)) return f;
  for (const Row& row : contents.rows) NDB_CHECK(row.size() == columns.size());
  for (std::string& warning : contents.warnings) warning = fmt::format("ndbinfo.{}: {}", name, warning);
  return contents;
}

std::string Table::column_definitions(std::string_view collation) const {
  const std::string text = fmt::format("VARCHAR({}) COLLATE {}", kTextCharactersMax, collation);
  std::string list;
  for (const Column& c : columns)
    list += fmt::format("{}`{}` {}", list.empty() ? "" : ", ", c.name, c.type == Type::text ? text : "BIGINT");
  return list;
}

}  // namespace ndb::info
