#include "engine_alias.h"

#include "guard.h"
#include "schema_table_hook.h"
#include "whole_rows.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kAlias = "ndb", kEngineName = "ndbcluster";

SchemaTableHook<&ST_SCHEMA_TABLE::fill_table> engines_hook("ENGINES");
handlerton* unused_handlerton = nullptr;
st_plugin_int *alias_plugin = nullptr, *engine_plugin = nullptr;  // null: they do not share a handlerton

// As with MariaDB's own aliases. Otherwise two engines could be the default.
int list_engines(THD* thd, TABLE_LIST* list, COND* condition) {
  const auto fill = [&] { return engines_hook.call_original(thd, list, condition); };
  const auto is_no_alias = [](TABLE& row) {
    String buffer;
    const String* name = result_field(row, "ENGINE").val_str(&buffer);
    return std::string_view(name->ptr(), name->length()) != kAlias;
  };
  return guarded([&] { return edit_whole_rows(thd, *list, fill, is_no_alias); }, 1);
}

st_plugin_int* engine_plugin_named(std::string_view name) {
  const LEX_CSTRING text{name.data(), name.size()};
  const plugin_ref locked = plugin_lock_by_name(nullptr, &text, MYSQL_STORAGE_ENGINE_PLUGIN);
  NDB_CHECK(locked != nullptr);
  st_plugin_int* plugin = plugin_ref_to_int(locked);
  plugin_unlock(nullptr, locked);
  return plugin;
}

void share_handlerton() {
  if (ndbcluster_hton == nullptr || unused_handlerton == nullptr) return;
  alias_plugin = engine_plugin_named(kAlias);
  engine_plugin = engine_plugin_named(kEngineName);
  alias_plugin->data = ndbcluster_hton;
  engines_hook.set(list_engines, true);
}

void stop_sharing(st_plugin_int* survivor) {
  if (survivor == nullptr) return;
  engines_hook.set(list_engines, false);
  survivor->data = std::exchange(unused_handlerton, nullptr);
  alias_plugin = engine_plugin = nullptr;
}

}  // namespace

void start_alias(handlerton* own) {
  unused_handlerton = own;
  share_handlerton();
}

void start_aliased_engine() { share_handlerton(); }
void stop_alias() { stop_sharing(engine_plugin); }
void stop_aliased_engine() { stop_sharing(alias_plugin); }

}  // namespace ndb::mariadb
