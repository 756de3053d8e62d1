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

}  // namespace

std::span<const Table> tables() {
  static const std::vector<Table> all = [] {
    std::vector<Table> list = tables_up_to_files();
    std::ranges::move(tables_from_jobs(), std::back_inserter(list));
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
