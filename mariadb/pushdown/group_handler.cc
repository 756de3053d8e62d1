#include "group_handler.h"

#include <numeric>

#include "errors.h"
#include "group_order.h"
#include "group_query.h"
#include "guard.h"
#include "ha_ndb.h"
#include "handler/aggregate.h"
#include "shortcuts.h"

namespace ndb::mariadb {
namespace {

std::string with_point(std::string digits, unsigned scale) {
  if (scale == 0) return digits;
  digits.insert(digits.find_first_not_of('-'), scale, '0');
  return digits.insert(digits.size() - scale, ".");
}

class GroupHandler final : public group_by_handler {
 public:
  GroupHandler(THD* session, TABLE& source, const Binding& binding, GroupQuery query)
      : group_by_handler(session, source.file->ht), source_(source), binding_(binding), query_(std::move(query)) {}

  // False: MariaDB has to read the rows. A failure is reported, and ends the statement.
  bool fetch() {
    Session& session = Session::of(thd);
    query_.options.bytes_max = static_cast<std::size_t>(thd->variables.tmp_memory_table_size);
    counters.scans++;
    const Failure failure = session.attempt([&] {
      auto groups = handler::try_aggregate(session.transaction(), binding_.table(), query_.options);
      groups_.reset();
      if (groups) groups_ = std::move(*groups);
      return groups.failure();
    });
    asked_ = true;
    if (failure) status_ = session.fail(failure);
    if (failure) return true;
    if (!groups_ || !query_.accepts(*groups_)) return false;
    counters.pushed_aggregates++;
    for (std::size_t group = 0; group < groups_->size(); group++)
      count_rows(*source_.file, groups_->count(group, query_.row_count), 0);
    return true;
  }

  int init_scan() override {
    return guarded([&] { return begin(); }, kReported);
  }
  int next_row() override {
    return guarded([&] { return next_ < order_.size() ? fill(order_[next_++]) : HA_ERR_END_OF_FILE; }, kReported);
  }
  int end_scan() override {
    thd->limit_found_rows = query_.join->send_records;  // for FOUND_ROWS()
    return 0;
  }
  void print_error(int error, myf flags) override { source_.file->print_error(error, flags); }

 private:
  int begin() {
    if (!asked_) fetch();  // EXPLAIN runs the subqueries that the optimiser needs
    if (status_ != 0) return status_;
    JOIN& join = *query_.join;
    join.send_records = 0;
    keep_averages(join);
    store_constants(join);
    next_ = 0;
    order_.resize(groups_ ? groups_->size() : 0);
    std::iota(order_.begin(), order_.end(), 0);
    if (query_.order == nullptr || order_.size() < 2) return 0;
    GroupOrder sorter(query_.order, query_.keys);
    for (const std::size_t group : order_) {
      if (const int error = fill(group)) return error;
      if (thd->check_killed() || thd->is_error()) return kReported;
      sorter.add_present_row();
    }
    std::ranges::sort(order_, [&](std::size_t a, std::size_t b) { return sorter.precedes(a, b); });
    return 0;
  }

  // Expressions see an average with all its digits, so they have to read the function itself, not its rounded field.
  static void keep_averages(JOIN& join) {
    const std::size_t all = join.all_fields.elements, hidden = all - join.fields_list.elements;
    std::size_t i = 0;
    for (Item& item : items_of(join.all_fields)) {
      if (item.type() == Item::SUM_FUNC_ITEM && static_cast<Item_sum&>(item).sum_func() == Item_sum::AVG_FUNC)
        join.ref_ptrs[i < hidden ? all - i - 1 : i - hidden] = &item;
      i++;
    }
  }

  // The optimiser turns COUNT(*), and MIN or MAX of an indexed column, into constants. In a derived table they still
  // have fields.
  static void store_constants(JOIN& join) {
    for (Item& item : items_of(join.all_fields)) {
      Field* field = item.type() == Item::SUM_FUNC_ITEM && item.const_item() ? item.get_tmp_table_field() : nullptr;
      if (field != nullptr) item.save_in_field(field, true);
    }
  }

  // Puts the group into the temporary table. Values reach it by way of the source's record, as those of rows do.
  int fill(std::size_t group) {
    for (const GroupQuery::Sum& sum : query_.sums) {
      if (const int error = store(sum, group)) return error;
    }
    for (std::size_t i = 0; i < query_.keys.size(); i++) {
      const GroupQuery::Key& key = query_.keys[i];
      std::string scratch;
      const store::Value value =
          key.expression != nullptr ? groups_->extreme(group, key.place, &scratch) : groups_->key(group, i);
      if (const int error = put(*key.field, value)) return error;
    }
    TMP_TABLE_PARAM* fields = query_.join->join_tab[query_.join->exec_join_tab_cnt()].tmp_table_param;
    copy_fields(fields);
    for (Item** item = fields->items_to_copy; *item != nullptr; item++) {
      if (!(*item)->with_sum_func()) (*item)->save_in_result_field(true);
    }
    return thd->is_error() ? kReported : 0;
  }

  int put(const Binding::BoundField& to, const store::Value& value) {
    value.is_null() ? to.field->set_null() : to.field->set_notnull();
    std::string scratch;
    if (value.is_null() || to.codec.write(value, source_.record[0] + to.offset, &scratch)) return 0;
    return report(thd, has_no_such_value(*to.field, "MariaDB"));
  }

  int store(const GroupQuery::Sum& sum, std::size_t group) {
    Field& result = *sum.item->get_tmp_table_field();
    const Item_sum::Sumfunctype kind = sum.item->sum_func();
    const std::uint64_t count = groups_->count(group, sum.place);
    if (kind == Item_sum::AVG_FUNC) sum.item->clear();
    if (kind != Item_sum::COUNT_FUNC && count == 0) return result.set_null(), 0;
    result.set_notnull();
    if (kind == Item_sum::COUNT_FUNC) return result.store(static_cast<longlong>(count), false), 0;
    if (sum.argument != nullptr && (kind == Item_sum::MIN_FUNC || kind == Item_sum::MAX_FUNC)) {
      std::string scratch;
      if (const int error = put(*sum.argument, groups_->extreme(group, sum.place, &scratch))) return error;
      return field_conv(&result, sum.argument->field), 0;
    }
    const std::string text = with_point(groups_->text(group, sum.place).value(), sum.scale);
    my_decimal number;
    str2my_decimal(0, text.data(), text.size(), &my_charset_latin1, &number);
    if (kind != Item_sum::AVG_FUNC) return result.store_decimal(&number), 0;
    auto& average = static_cast<Item_sum_avg&>(*sum.item);
    average.direct_add(&number);
    average.Item_sum_sum::add();
    average.count = count;
    return result.store_decimal(average.val_decimal(&number)), 0;
  }

  TABLE& source_;
  const Binding& binding_;
  GroupQuery query_;
  std::optional<client::Aggregates> groups_;
  std::vector<std::size_t> order_;  // of the groups
  std::size_t next_ = 0;
  bool asked_ = false;
  int status_ = 0;
};

}  // namespace

const Binding* ha_ndb::binding_without_locks() const {
  return reader_ && reader_->row_lock() == client::Lock::none ? binding_.get() : nullptr;
}

group_by_handler* create_group_handler(THD* thd, Query* query) {
  const auto is_sum = [](const Item& item) { return item.type() == Item::SUM_FUNC_ITEM; };
  if (query->group_by == nullptr && std::ranges::none_of(items_of(*query->select), is_sum)) return nullptr;
  TABLE* table = query->from->table;
  if (!allows(thd, Shortcut::pushed_aggregate) || query->from->next_local != nullptr || table == nullptr ||
      table->s->tmp_table != NO_TMP_TABLE || !is_ours(table->file->ht))
    return nullptr;
  const Binding* binding = static_cast<ha_ndb*>(table->file)->binding_without_locks();
  const JOIN_TAB* tab = table->reginfo.join_tab;
  if (binding == nullptr || tab == nullptr) return nullptr;
  const auto rows = static_cast<double>(tab->found_records);
  if (!handler::may_aggregate_with_own_rows(Session::of(thd).transaction(), binding->table(), rows)) return nullptr;
  auto planned = group_query(*query, *table, *binding);
  if (!planned || !GroupOrder::can_sort(query->order_by)) return nullptr;
  auto groups = std::make_unique<GroupHandler>(thd, *table, *binding, std::move(*planned));
  if (thd->lex->describe == 0 && !groups->fetch()) return nullptr;
  query->group_by = query->order_by = nullptr;
  return groups.release();
}

}  // namespace ndb::mariadb
