#include "table_status.h"

#include "server.h"

#include "schema_table_hook.h"
#include "settings.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

SchemaTableHook<&ST_SCHEMA_TABLE::process_table> tables_hook("TABLES");

plugin_ref plugin_of(const handlerton* engine) { return plugin_int_to_ref(hton2plugin[engine->slot]); }

// Other sessions use the share, so MariaDB gets a shallow copy that names another engine. It only reads that.
int describe_table(THD* thd, TABLE_LIST* listed, TABLE* result, bool has_failed, const LEX_CSTRING* database,
                   const LEX_CSTRING* name) {
  const bool is_table = !has_failed && listed->view == nullptr && listed->table != nullptr;
  if (!is_table || !is_ours(listed->table->s->db_type()))
    return tables_hook.call_original(thd, listed, result, has_failed, database, name);
  SCOPE_VALUE(notes_of(thd).is_listing_tables, true);
  TABLE_SHARE* const share = listed->table->s;
  alignas(TABLE_SHARE) std::array<char, sizeof(TABLE_SHARE)> room{};
  auto* copy = static_cast<TABLE_SHARE*>(std::memcpy(room.data(), static_cast<const void*>(share), room.size()));
  if (settings::reports_innodb(thd)) {
    if (const handlerton* innodb = ha_resolve_by_legacy_type(thd, DB_TYPE_INNODB)) copy->db_plugin = plugin_of(innodb);
  }
  if (share->partition_info_str_len != 0 && partition_hton != nullptr)
    copy->default_part_plugin = std::exchange(copy->db_plugin, plugin_of(partition_hton));
  listed->table->s = copy;
  SCOPE_EXIT([&] { listed->table->s = share; });
  return tables_hook.call_original(thd, listed, result, has_failed, database, name);
}

}  // namespace

void report_partitioned_tables(bool reports) { tables_hook.set(describe_table, reports); }

}  // namespace ndb::mariadb
