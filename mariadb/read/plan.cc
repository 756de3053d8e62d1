#include "plan.h"

namespace ndb::mariadb {
namespace {

// 0: it has none.
ha_rows written_limit(const SELECT_LEX& select) {
  Item* limit = select.limit_params.select_limit;
  const ha_rows rows = limit == nullptr ? HA_POS_ERROR : limit->basic_const_item() ? limit->val_uint() : 1;
  return rows == HA_POS_ERROR ? 0 : std::max<ha_rows>(rows, 1);
}

bool sorts_its_result(JOIN& join) {
  for (uint i = 0; join.optimization_state == JOIN::OPTIMIZATION_DONE && i < join.aggr_tables; i++) {
    if (join.join_tab[join.exec_join_tab_cnt() + i].filesort != nullptr) return true;
  }
  return false;
}

}  // namespace

bool has_limit(const JOIN& join) {
  return !join.unit->lim.is_unlimited() && (join.select_options & OPTION_FOUND_ROWS) == 0 && !join.implicit_grouping;
}

bool has_limit(LEX& statement) { return written_limit(*statement.first_select_lex()) != 0; }

ha_rows rows_to_change(LEX& statement) {
  const bool has_one_table = statement.sql_command == SQLCOM_UPDATE || statement.sql_command == SQLCOM_DELETE;
  return has_one_table ? written_limit(*statement.first_select_lex()) : 0;
}

bool skips_in_index(const JOIN_TAB& tab) {
  return tab.select != nullptr && tab.select->quick != nullptr &&
         tab.select->quick->get_type() == QUICK_SELECT_I::QS_TYPE_GROUP_MIN_MAX;
}

ha_rows rows_needed(const TABLE& table) {
  if (const JOIN_TAB* tab = table.reginfo.join_tab; tab != nullptr && tab->join != nullptr) {
    if (skips_in_index(*tab)) return 1;
    const bool is_sorting = tab->filesort != nullptr && tab->filesort_result == nullptr;
    if (!has_limit(*tab->join) || is_sorting || sorts_its_result(*tab->join)) return 0;
    return std::max<ha_rows>(tab->join->unit->lim.get_select_limit(), 1);
  }
  const SELECT_LEX* select = table.pos_in_table_list == nullptr ? nullptr : table.pos_in_table_list->select_lex;
  if (select == nullptr) return 0;
  if (select->with_sum_func) return 1;  // the optimiser reads a MIN or MAX
  Explain_query* plan = table.in_use->lex->explain;
  const Explain_update* change = plan != nullptr ? plan->get_upd_del_plan() : nullptr;
  return change != nullptr && change->filesort_tracker != nullptr ? 0 : written_limit(*select);
}

double expected_lookups(const TABLE& table) {
  const JOIN_TAB* tab = table.reginfo.join_tab;
  if (tab == nullptr || tab->join == nullptr || has_limit(*table.in_use->lex)) return 0;
  const SELECT_LEX* outer = tab->join->select_lex->is_correlated ? tab->join->select_lex->outer_select() : nullptr;
  const double runs = outer != nullptr && outer->join != nullptr ? outer->join->join_record_count : 1;
  return runs * std::max(tab->partial_join_cardinality / std::max(tab->records_read, 1.0), 1.0);
}

READ_RECORD* sorted_rows(const TABLE& table) {
  JOIN_TAB* tab = table.reginfo.join_tab;
  SORT_INFO* result = tab != nullptr ? tab->filesort_result : nullptr;
  const bool is_read = result != nullptr && tab->read_record.table == &table && tab->read_record.sort_info == result;
  if (!is_read) return nullptr;
  const bool is_in_file = my_b_inited(&result->io_cache);
  return (is_in_file ? result->using_addon_fields() : result->has_filesort_result_in_memory()) ? &tab->read_record
                                                                                               : nullptr;
}

}  // namespace ndb::mariadb
