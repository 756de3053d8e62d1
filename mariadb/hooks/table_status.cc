#include "table_status.h"

#include "server.h"

#include <sql_i_s.h>

namespace ndb::mariadb {
namespace {

decltype(ST_SCHEMA_TABLE::process_table) describe_in_server = nullptr;

bool has_own_partitions(const TABLE_LIST& listed) {
  if (listed.view != nullptr || listed.table == nullptr || partition_hton == nullptr) return false;
  return is_ours(listed.table->s->db_type()) && listed.table->s->partition_info_str_len != 0;
}

// Other sessions use the share, so MariaDB gets a shallow copy that names the partition engine. It only reads that.
int describe_table(THD* thd, TABLE_LIST* listed, TABLE* result, bool has_failed, const LEX_CSTRING* database,
                   const LEX_CSTRING* name) {
  if (has_failed || !has_own_partitions(*listed))
    return describe_in_server(thd, listed, result, has_failed, database, name);
  TABLE_SHARE* const share = listed->table->s;
  auto* copy = static_cast<TABLE_SHARE*>(thd->memdup(share, sizeof *share));
  if (copy == nullptr) return 1;
  copy->default_part_plugin = share->db_plugin;
  copy->db_plugin = plugin_int_to_ref(hton2plugin[partition_hton->slot]);
  listed->table->s = copy;
  SCOPE_EXIT([&] { listed->table->s = share; });
  return describe_in_server(thd, listed, result, has_failed, database, name);
}

}  // namespace

void report_partitioned_tables(bool reports) {
  auto& describe = get_schema_table(SCH_TABLES)->process_table;
  if (describe != describe_table) describe_in_server = describe;
  describe = reports ? describe_table : describe_in_server;
}

}  // namespace ndb::mariadb
