#include "object_list.h"

#include <sql_i_s.h>
#include <sql_parse.h>

#include "errors.h"
#include "guard.h"
#include "object_thread.h"

namespace ndb::mariadb {
namespace {

ST_FIELD_INFO object_list_columns[] = {Show::Column("OBJECT_TYPE", Show::Varchar(16), NOT_NULL),
                                       Show::Column("OBJECT_SCHEMA", Show::Name(), NULLABLE),
                                       Show::Column("OBJECT_NAME", Show::Varchar(USER_HOST_BUFF_SIZE), NOT_NULL),
                                       Show::Column("IS_SHARED", Show::Yes_or_empty(), NOT_NULL), Show::CEnd()};

// As for mysql.proc and mysql.global_priv, one needs the right to read that database.
int fill_object_list(THD* thd, TABLE& table) {
  if (check_access(thd, SELECT_ACL, "mysql", nullptr, nullptr, true, true)) return 0;
  const auto list = [](ObjectCache& cache) { return cache.list(); };
  const auto objects = object_thread().ask<std::map<ObjectName, bool>>(thd, list);
  if (!objects) return report_change(thd, objects.failure());
  for (const auto& [object, is_shared] : *objects) {
    const bool has_host = object.is_account() && !object.database.empty();
    const std::string cells[] = {object.kind, object.database,
                                 has_host ? object.name + "@" + object.database : object.name,
                                 is_shared ? "YES" : "NO"};
    for (std::size_t i = 0; i < std::size(cells); i++)
      table.field[i]->store(cells[i].data(), cells[i].size(), system_charset_info);
    object.is_account() ? table.field[1]->set_null() : table.field[1]->set_notnull();
    if (schema_table_store_record(thd, &table)) return 1;
  }
  return 0;
}

}  // namespace

int start_object_list(void* handle) {
  auto* table = static_cast<ST_SCHEMA_TABLE*>(handle);
  table->fields_info = object_list_columns;
  table->fill_table = [](THD* thd, TABLE_LIST* list, Item*) {
    return guarded([&] { return fill_object_list(thd, *list->table); }, 1);
  };
  return 0;
}

}  // namespace ndb::mariadb
