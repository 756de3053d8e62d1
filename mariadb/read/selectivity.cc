#include "selectivity.h"

#include "pushdown.h"
#include "read_ahead.h"
#include "store/filter.h"

namespace ndb::mariadb {
namespace {

bool is_large(const TABLE_LIST& used) {
  constexpr double kLargeRows = 10000;
  const ReadAhead* ours = used.table != nullptr ? ReadAhead::of(*used.table) : nullptr;
  return ours != nullptr && ours->binding().known().statistics->get(ours->binding().table())->rows >= kLargeRows;
}

// MariaDB estimates those ranges itself, and relates them to the size of the table.
bool tests_indexed_column(const store::Filter& filter, const Binding& binding) {
  const TABLE& form = binding.form();
  return std::ranges::any_of(std::span(form.key_info, form.s->keys), [&](const KEY& key) {
    const Binding::BoundField* first = binding.bound(*key.key_part[0].field);
    return first == nullptr || filter.tests(binding.table().shape(), first->column);
  });
}

bool is_in_large_join(const TABLE& table) {
  const SELECT_LEX* select = table.pos_in_table_list != nullptr ? table.pos_in_table_list->select_lex : nullptr;
  const JOIN* join = select != nullptr ? select->join : nullptr;
  if (join == nullptr || join->optimization_state != JOIN::OPTIMIZATION_IN_PROGRESS) return false;
  return select->leaf_tables.elements > 1 && std::ranges::any_of(items_of(select->leaf_tables), is_large);
}

// 1: it is unknown.
double share_of_rows(const Binding& binding) {
  constexpr double kRowsIfNone = 0.5;
  Item* condition = binding.form().pos_in_table_list->select_lex->join->conds;
  if (condition == nullptr || binding.form().maybe_null != 0 || binding.table().definition().disk.any()) return 1;
  const auto filter = store::Filter::parse(filter_for_estimate(condition, binding), binding.table().shape());
  if (!filter || filter->matches_all() || tests_indexed_column(*filter, binding)) return 1;
  const std::shared_ptr<const handler::Sample> sample = binding.known().statistics->sample(binding.table());
  if (sample->images.empty()) return 1;
  std::vector<Bytes> images(sample->images.begin(), sample->images.end());
  return std::max(static_cast<double>(filter->select(images)), kRowsIfNone) / static_cast<double>(images.size());
}

}  // namespace

ha_rows rows_in_join(const Binding& binding, ha_rows all) {
  // MariaDB would rather join fewer rows through a buffer than by their key, and no key can be foreseen behind that.
  constexpr ha_rows kFewestRows = 7;
  if (all <= kFewestRows || !is_in_large_join(binding.form())) return all;
  return std::max(static_cast<ha_rows>(static_cast<double>(all) * share_of_rows(binding)), kFewestRows);
}

}  // namespace ndb::mariadb
