#include "local_source.h"

#include "constants.h"
#include "plan.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kForeseenBytesMax = 16u << 20;
constexpr std::string_view kLocalEngines[] = {"InnoDB", "Aria", "MyISAM", "MEMORY", "SEQUENCE"};

}  // namespace

// Under LOCK TABLES, InnoDB would take the second handler's end for that of the statement.
bool LocalSource::can_read(JOIN& join) {
  if (join.table_count != 1 || join.const_tables != 0 || join.aggr_tables != 0 || join.join_tab == nullptr ||
      join.group || join.implicit_grouping || join.having != nullptr || join.select_distinct || has_limit(join) ||
      join.thd->locked_tables_list.locked_tables() != nullptr)
    return false;
  const JOIN_TAB& tab = *join.join_tab;
  const TABLE& table = *tab.table;
  const bool is_local = is_ours(table.file->ht)
                            ? table.s->tmp_table != NO_TMP_TABLE
                            : std::ranges::count(kLocalEngines, view_of(*hton_name(table.file->ht))) != 0;
  const ORDER* order = join.select_lex->order_list.first;
  std::vector<Field*> tested;
  return is_local && table.s->tmp_table != INTERNAL_TMP_TABLE && table.s->tmp_table != SYSTEM_TMP_TABLE &&
         table.vfield == nullptr && (tab.type == JT_ALL || tab.type == JT_NEXT) && tab.filesort == nullptr &&
         (tab.select == nullptr || tab.select->quick == nullptr) && table.file->pushed_idx_cond == nullptr &&
         (order == nullptr || order->direction != ORDER::ORDER_DESC) && !table.reginfo.skip_locked &&
         (tab.select_cond == nullptr || is_plain_expression(tab.select_cond, &tested));
}

int LocalSource::fetch() {
  if (is_complete_ || shown_ < values_.size()) return 0;
  values_.clear();
  shown_ = 0;
  const std::string present(view_of(table().record[0], table().s->reclength));
  SCOPE_VALUE(table().status, table().status);
  const auto close = [](::handler* h) { h->ha_close(), delete h; };
  const std::unique_ptr<::handler, decltype(close)> second(
      table().file->clone(table().s->normalized_path.str, join_.thd->mem_root));
  int status = second == nullptr ? HA_ERR_OUT_OF_MEM : second->ha_external_lock(join_.thd, F_RDLCK);
  if (status == 0) {
    SCOPE_EXIT([&] { second->ha_index_or_rnd_end(), second->ha_external_unlock(join_.thd); });
    status = fetch_with(*second);
  }
  std::ranges::copy(present, table().record[0]);
  is_complete_ = status != 0;
  if (status == 0 || status == HA_ERR_END_OF_FILE) return 0;
  table().file->print_error(status, 0);
  return status;
}

int LocalSource::fetch_with(::handler& second) {
  const bool by_index = table().file->inited == ::handler::INDEX;
  uchar* record = table().record[0];
  int status = by_index ? second.ha_index_init(table().file->active_index, true) : second.ha_rnd_init(true);
  for (ha_rows row = 0; status == 0 && values_.size() < kForeseenBytesMax && join_.thd->killed == NOT_KILLED; row++) {
    status = !by_index  ? second.ha_rnd_next(record)
             : row == 0 ? second.ha_index_first(record)
                        : second.ha_index_next(record);
    if (status == 0 && row == fetched_) keep_row();
  }
  return status;
}

void LocalSource::keep_row() {
  constexpr std::size_t kLengthBytesMax = 4;
  fetched_++;
  const TrialConversion trial(join_.thd);
  if (Item* condition = join_.join_tab->select_cond; condition != nullptr && !condition->val_bool()) return;
  for (Field* column : columns_) {
    values_.push_back(column->is_null() ? 1 : 0);
    if (column->is_null()) continue;
    const std::size_t at = values_.size();
    values_.resize(at + column->pack_length() + kLengthBytesMax);
    values_.resize(static_cast<std::size_t>(column->pack(&values_[at], column->ptr) - values_.data()));
  }
}

void LocalSource::preview(const std::function<bool()>& each) {
  const std::string present(view_of(table().record[0], table().s->reclength));
  const uchar *at = values_.data() + shown_, *end = values_.data() + values_.size();
  for (bool wants_more = true; wants_more && at < end; wants_more = each()) {
    for (Field* column : columns_) {
      const bool is_null = *at++ != 0;
      is_null ? column->set_null() : column->set_notnull();
      if (!is_null) at = column->unpack(column->ptr, at, end, 0);
      NDB_CHECK(at != nullptr);
    }
  }
  shown_ = static_cast<std::size_t>(at - values_.data());
  std::ranges::copy(present, table().record[0]);
}

}  // namespace ndb::mariadb
