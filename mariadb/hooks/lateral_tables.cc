#include "lateral_tables.h"

#include <set>

namespace ndb::mariadb {
namespace {

bool is_inside(const TABLE_LIST* table, const TABLE_LIST* nest) {
  while (table != nullptr && table != nest) table = table->embedding;
  return table != nullptr;
}

// Whether its SELECT has an outer join with several inner tables, of which it is none.
bool is_beside_nested_outer_join(const TABLE_LIST& derived) {
  std::set<const TABLE_LIST*> nests;
  for (const TABLE_LIST& leaf : items_of(derived.select_lex->leaf_tables)) {
    for (const TABLE_LIST* nest = leaf.embedding; nest != nullptr; nest = nest->embedding) {
      if (nest->outer_join == 0 || is_inside(&derived, nest)) continue;
      if (!nests.insert(nest).second) return true;
    }
  }
  return false;
}

bool is_beside_semi_join(const TABLE_LIST& derived) {
  for (const TABLE_LIST& nest : items_of(derived.select_lex->sj_nests)) {
    if (!is_inside(&derived, &nest)) return true;
  }
  return false;
}

}  // namespace

void avoid_stale_lateral_table(const TABLE& table) {
  const TABLE_LIST* listed = table.pos_in_table_list;
  if (listed == nullptr || listed->select_lex == nullptr) return;
  SELECT_LEX& select = *listed->select_lex;
  if (select.group_list.elements == 0 && !select.have_window_funcs()) return;
  TABLE_LIST* derived = select.master_unit()->derived;
  if (derived == nullptr || derived->select_lex == nullptr) return;
  // MariaDB has pushed its conditions by now. Later executions of a prepared statement do without that, too.
  if (is_beside_nested_outer_join(*derived) || is_beside_semi_join(*derived)) derived->prohibit_cond_pushdown = true;
}

}  // namespace ndb::mariadb
