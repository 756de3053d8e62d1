#include "used_tables.h"

#include <sp.h>
#include <sp_head.h>

#include "local_tables.h"
#include "meta/names.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

// A view that MariaDB has opened is followed by its own tables.
std::vector<TableName> tables_in_list(const TABLE_LIST* list) {
  std::vector<TableName> tables;
  for (; list != nullptr; list = list->next_global) {
    const bool is_computed = list->derived != nullptr || list->view != nullptr || list->with != nullptr ||
                             list->schema_table != nullptr || list->table_function != nullptr;
    const std::string database(view_of(list->db));
    const bool is_everywhere = database == meta::kInfoDatabase || database == "performance_schema" || database == "sys";
    if (!is_computed && !is_everywhere) tables.push_back({database, std::string(view_of(list->table_name))});
  }
  return tables;
}

bool is_of_this_server(const TableName& table) {
  return is_local_table(table) || standing().is_tied({"VIEW", table.database, table.table});
}

ObjectNames as_ties(const std::vector<TableName>& tables, ObjectNames ties) {
  if (!std::ranges::all_of(tables, is_of_this_server)) return {};
  for (const TableName& table : tables) ties.insert({"VIEW", table.database, table.table});
  return ties;
}

}  // namespace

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
  return tables_in_list(list);
}

ObjectNames ties_of(THD* thd, sp_head& program) {
  if ((program.m_flags & sp_head::CONTAINS_DYNAMIC_SQL) != 0) return {};
  ObjectNames routines;
  for (const ObjectName& routine : routines_in(program.m_sroutines)) {
    if (standing().is_tied(routine)) routines.insert(routine.folded());
    if (routine.kind == "PROCEDURE" && standing().is_shared(routine)) return {};
  }
  return as_ties(tables_in(thd, program), std::move(routines));
}

ObjectNames ties_of(const TABLE_LIST* tables_of_view) { return as_ties(tables_in_list(tables_of_view), {}); }

}  // namespace ndb::mariadb
