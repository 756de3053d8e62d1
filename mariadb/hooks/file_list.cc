#include "file_list.h"

#include <sql_parse.h>

#include "admin/info_source.h"
#include "connections.h"
#include "dictionary.h"
#include "guard.h"
#include "info/tables.h"
#include "os/files.h"
#include "schema_client.h"
#include "schema_table_hook.h"

namespace ndb::mariadb {
namespace {

SchemaTableHook<&ST_SCHEMA_TABLE::fill_table> files_hook("FILES");

// It would write statements that create the files, and such a dump would not load where they exist.
bool is_query_of_dump_tool(const THD* thd) {
  const std::string_view query(thd->query(), thd->query_length());
  return query.starts_with("SELECT LOGFILE_GROUP_NAME, FILE_NAME, TOTAL_EXTENTS, INITIAL_SIZE, ENGINE, EXTRA FROM") ||
         query.starts_with("SELECT DISTINCT TABLESPACE_NAME, FILE_NAME, LOGFILE_GROUP_NAME, EXTENT_SIZE, INITIAL_SIZE");
}

void set_file_column(TABLE& result, const char* name, const info::Value& value) {
  if (std::holds_alternative<std::monostate>(value)) return;
  Field& field = result_field(result, name);
  field.set_notnull();
  if (const auto* number = std::get_if<std::int64_t>(&value)) field.store(*number, false);
  if (const auto* text = std::get_if<std::string>(&value))
    field.store(text->data(), text->size(), &my_charset_utf8mb4_general_ci);
}

void describe_file(const info::Table& files, const info::Row& row, const meta::DiskObjects& objects, TABLE& result) {
  const auto get = [&](std::string_view name) -> const info::Value& {
    const auto column = std::ranges::find(files.columns, name, &info::Column::name);
    return row.at(static_cast<std::size_t>(column - files.columns.begin()));
  };
  const auto set = [&](const char* name, const info::Value& value) { set_file_column(result, name, value); };
  restore_record(&result, s->default_values);
  for (const char* name : {"free_extents", "total_extents", "extent_size", "initial_size", "maximum_size"})
    set(name, get(name));
  set("autoextend_size", get("autoextend_size"));
  set("file_id", get("id"));
  set("file_name", get("name"));
  set("engine", "ndbcluster");
  set("status", get("state"));
  const auto& parent = std::get<std::string>(get("parent_name"));
  if (get("type") == info::Value("Undo file")) {
    set("file_type", "UNDO LOG");
    set("logfile_group_name", parent);
    if (const auto* group = objects.group(parent))
      set("extra", fmt::format("UNDO_BUFFER_SIZE={}", group->buffer_bytes));
    return;
  }
  set("file_type", "DATAFILE");
  set("tablespace_name", parent);
  const meta::Tablespace* space = objects.space(parent);
  if (space != nullptr && !space->logfile_group.empty()) set("logfile_group_name", space->logfile_group);
}

int add_disk_files(THD* thd, TABLE& result) {
  if (is_query_of_dump_tool(thd) || check_global_access(thd, PROCESS_ACL, true)) return 0;
  dictionary().refresh_if_in_contact(os::monotonic_now());
  const auto catalog = dictionary().catalog();
  const auto cluster = connections().get();
  if (!catalog || !cluster || (*catalog)->disk.unused()) return 0;
  SchemaClient tool(thd);
  const info::Table& files = *info::find_table("files");
  const auto contents = files.read({**cluster, *admin::info_source(tool)});
  if (!contents) {
    warn(thd, "the cluster's files are missing: " + contents.failure().sentence());
    return 0;
  }
  for (const info::Row& row : contents->rows) {
    describe_file(files, row, (*catalog)->disk, result);
    if (schema_table_store_record(thd, &result)) return 1;
  }
  return 0;
}

int list_files(THD* thd, TABLE_LIST* list, COND* condition) {
  if (const int status = files_hook.call_original(thd, list, condition)) return status;
  return guarded([&] { return add_disk_files(thd, *list->table); }, 1);
}

}  // namespace

void list_disk_files(bool lists) { files_hook.set(list_files, lists); }

}  // namespace ndb::mariadb
