#include "used_tables.h"

#include <sp.h>
#include <sp_head.h>

#include "meta/names.h"

namespace ndb::mariadb {

ObjectNames routines_in(const HASH& used) {
  ObjectNames names;
  for (ulong i = 0; i < used.records; i++) {
    const auto& entry = *reinterpret_cast<const Sroutine_hash_entry*>(my_hash_element(const_cast<HASH*>(&used), i));
    const MDL_key& key = entry.mdl_request.key;
    if (key.mdl_namespace() != MDL_key::TRIGGER) names.insert({entry.m_handler->type_str(), key.db_name(), key.name()});
  }
  return names;
}

std::vector<TableName> tables_in(THD* thd, sp_head& program) {
  TABLE_LIST* list = nullptr;
  TABLE_LIST** end = &list;
  program.add_used_tables_to_table_list(thd, &end, nullptr);
  std::vector<TableName> tables;
  for (; list != nullptr; list = list->next_global) {
    const std::string database(view_of(list->db));
    const bool is_everywhere = database == meta::kInfoDatabase || database == "performance_schema" || database == "sys";
    if (!is_everywhere) tables.push_back({database, std::string(view_of(list->table_name))});
  }
  return tables;
}

}  // namespace ndb::mariadb
